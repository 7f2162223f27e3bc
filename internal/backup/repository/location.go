// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// Location is a directory, or a prefix in an S3 bucket.
type Location struct {
	Bucket string // empty for a directory
	Path   string // absolute and clean
}

var bucketName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`) // read-only

// ParseLocation reads an absolute path or s3://BUCKET/PREFIX. An error does not quote the text, which may be a URL with a password.
func ParseLocation(text string) (Location, error) {
	rest, isS3 := strings.CutPrefix(text, "s3://")
	bucket, prefix, _ := strings.Cut(rest, "/")
	switch {
	case strings.ContainsFunc(text, unicode.IsControl):
		return Location{}, errors.New("contains a control character")
	case isS3 && !bucketName.MatchString(bucket):
		return Location{}, errors.New("want the name of the bucket after s3://; the server and the credentials belong in s3")
	case isS3:
		return Location{bucket, path.Clean("/" + prefix)}, nil
	case !path.IsAbs(text):
		return Location{}, errors.New("want an absolute path, or s3://BUCKET/PREFIX")
	}
	return Location{Path: path.Clean(text)}, nil
}

// Below returns a subdirectory.
func (l Location) Below(name string) Location { return Location{l.Bucket, path.Join(l.Path, name)} }

// String returns the text that ParseLocation reads.
func (l Location) String() string {
	if l.Bucket == "" {
		return l.Path
	}
	return "s3://" + l.Bucket + l.Path
}

// S3 describes the access to an S3 server.
type S3 struct {
	Host, Port           string // empty for the defaults of AWS
	Region               string
	AccessKey, SecretKey string
	CA                   string // a file; empty for the system's authorities
	PathStyle            bool   // the bucket is part of the path, and not of the host name
}

func (s S3) region() string   { return cmp.Or(s.Region, "us-east-1") }
func (s S3) endpoint() string { return cmp.Or(s.Host, "s3."+s.region()+".amazonaws.com") }

// ParseEndpoint reads https://HOST:PORT, where the scheme and the port are optional.
func ParseEndpoint(text string) (host, port string, err error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	switch {
	case err != nil || u.Hostname() == "" || u.User != nil || u.Path+u.RawQuery+u.Fragment != "":
		return "", "", errors.New("want https://HOST or https://HOST:PORT, without the bucket and the credentials")
	case u.Scheme != "https":
		return "", "", errors.New("want https; give the server a certificate, and set ca if it is self-signed")
	}
	if n, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || n == 0) {
		return "", "", errors.New("want a port from 1 to 65535")
	}
	return u.Hostname(), u.Port(), nil
}

var retentionText = regexp.MustCompile(`^([1-9][0-9]{0,3}) ?(?:(d|days?)|w|weeks?)$`) // read-only

// ParseRetention reads a period such as 14d or 4w, and returns it in days.
func ParseRetention(text string) (days int, err error) {
	m := retentionText.FindStringSubmatch(strings.ToLower(text))
	if m == nil {
		return 0, fmt.Errorf("%q: want a number of days or weeks, such as 14d or 4w", text)
	}
	days, err = strconv.Atoi(m[1])
	if m[2] == "" {
		days *= 7
	}
	return days, err
}
