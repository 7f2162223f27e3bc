// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestMistakesInBackupRepository(t *testing.T) {
	const (
		block  = "backupRepository: "
		dir    = block + "{location: /b, retention: 2w}, "
		bucket = block + "{location: 's3://b/p/', retention: 14 days, s3: {accessKey: {env: A}, secretKey: {env: S}, "
	)
	for keys, want := range map[string]string{
		dir + "backup: {limit: 12h}, backupVerify: {limit: 1h}": "<nil>",
		dir + "setup: {restore: {time: 2020-03-14 09:30Z}}":     "<nil>",
		dir + "setup: {restore: {cluster: old, timeline: 2}}":   "<nil>",
		bucket + "endpoint: 'minio:9000'}, verify: off}":        "<nil>",
		block + "{}":                                            "backupRepository.location: missing",
		block + "{location: /b}":                                "retention: missing",
		block + "{location: /b, retention: 14}":                 "such as 14d",
		block + "{location: /b, retention: 3m}":                 "such as 14d",
		block + "{location: /b, retention: 1d, full: off}":      "cannot be off",
		block + "{location: /b, retention: 1d, full: daily}":    "five fields",
		block + "{location: /d/b, retention: 1d}":               "outside dataDir",
		block + "{location: 'https://h/b', retention: 1d}":      "s3://BUCKET",
		block + "{location: 's3://k:hunter2@b', retention: 1d}": "credentials belong in s3",
		block + "{location: 's3://b', retention: 1d}":           "s3.secretKey: missing",
		bucket + "endpoint: 'http://minio:9000'}}":              "want https",
		bucket + "endpoint: 'https://k:hunter2@minio/b'}}":      "without the bucket",
		bucket + "endpoint: ''}}":                               "s3.endpoint: want",
		dir + "backupSchedule: '@daily'":                        "backupSchedule: cannot be combined",
		dir + "server: {parameters: {archive_command: x}}":      "archive_command: cannot be combined",
		dir + "setup: {restore: {}}":                            "want a time",
		dir + "setup: {restore: {cluster: c, time: ''}}":        "time: is empty",
		dir + "setup: {restore: {cluster: ../c}}":               "setup.restore.cluster",
		dir + "setup: {restore: {cluster: c, run: [/x]}}":       "cannot be combined",
		"setup: {restore: {cluster: old}}":                      "setup.restore.repository.location: missing",
	} {
		_, err := Parse("file", []byte("{cluster: c, name: m, address: 'h:1', dataDir: /d, replication: {password: {env: P}}, "+keys+"}"))
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

func TestCheckRefusesABucketOfOpenGaussWithoutRclone(t *testing.T) {
	gaussBucket := backup.Access{Member: &backup.Member{Engine: backup.OpenGauss{}}, Place: backup.Place{Location: "s3://b"}}
	bin := t.TempDir()
	t.Setenv("PATH", bin)
	if path, err := gaussBucket.FindRclone(); err == nil {
		t.Skipf("this host has %s", path)
	}
	const bucket = "location: 's3://b', s3: {accessKey: {env: A}, secretKey: {env: S}}"
	c, err := Parse("file", []byte("{cluster: c, name: m, address: '127.0.0.1:5432', dataDir: /d, engine: opengauss, replication: {password: {env: P}}, "+
		"backupRepository: {retention: 1d, "+bucket+"}, setup: {restore: {repository: {"+bucket+"}}}}"))
	testkit.Must(t, err)
	if got := fmt.Sprint(c.Check()); strings.Count(got, "cannot find rclone") != 2 {
		t.Errorf("Check() = %s, want a missing rclone for both repositories", got)
	}
	testkit.Must(t, os.WriteFile(bin+"/rclone", nil, 0o700))
	if got := fmt.Sprint(c.Check()); strings.Contains(got, "rclone") {
		t.Errorf("with rclone, Check() = %s, want no complaint about it", got)
	}
}
