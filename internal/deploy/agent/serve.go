// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package agent

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Host executes requests.
type Host interface {
	// Do executes one request, whose body it need not read.
	Do(ctx context.Context, r Request, body io.Reader) (Reply, error)
	// Abandon is called when the connection is lost, possibly during Do. That request is finished first.
	Abandon()
}

// Serve answers requests until the input ends.
func Serve(ctx context.Context, in io.Reader, out io.Writer, h Host) error {
	var writes sync.Mutex
	write := func(line []byte) error {
		writes.Lock()
		defer writes.Unlock()
		_, err := out.Write(append(line, '\n'))
		return err
	}
	if err := write([]byte(mark + ready)); err != nil {
		return err
	}
	var pulse sync.WaitGroup
	defer pulse.Wait()
	beating, stop := context.WithCancel(ctx)
	defer stop()
	pulse.Go(func() { // only a write reveals that the other machine is gone
		for wait.For(beating, time.Second/4) {
			if write(nil) != nil {
				h.Abandon()
				return
			}
		}
	})
	for lines := bufio.NewReader(in); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return nil // the run has ended
		}
		var r Request
		if err := json.Unmarshal(line, &r); err != nil {
			return fmt.Errorf("agent: invalid request: %w", err)
		}
		body := io.LimitReader(lines, r.Size)
		reply, err := h.Do(ctx, r, body)
		if err != nil {
			reply.Error = err.Error()
		}
		if _, err := io.Copy(io.Discard, body); err != nil {
			return err
		}
		text, err := json.Marshal(reply)
		if err == nil {
			err = write(text)
		}
		if err != nil {
			return err
		}
	}
}

// Digest identifies the content of a secret or a program.
func Digest(content io.Reader) (string, error) {
	sum := sha256.New()
	_, err := io.Copy(sum, content)
	return hex.EncodeToString(sum.Sum(nil)), err
}

// DigestOf returns the digest of a file.
func DigestOf(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return Digest(f)
}

// Keys answers [OpDraft] on this machine.
func (d *Draft) Keys() (_ keys.Keys, err error) {
	o := d.InitOptions
	var input string
	if d.Source != "" || d.XML != nil { // init reads these from files
		dir, failed := os.MkdirTemp("", "gausskit-")
		if failed != nil {
			return nil, failed
		}
		defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
		input = filepath.Join(dir, "cluster")
		if err := os.WriteFile(input, append(d.XML, d.Source...), 0o600); err != nil {
			return nil, err
		}
	}
	var c member.Config
	switch {
	case d.Partner != "":
		c, err = member.InitPartner(input, d.Partner, o.Members)
		return keys.Of(c), err
	case d.AsStandby:
		o.StandbyOf = input
	default:
		o.Adopt = input
	}
	c, err = member.Draft(member.DefaultFile, o)
	return keys.Of(c), err
}
