// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestUnreadLogPipeDoesNotBlock(t *testing.T) {
	pipe, file := filepath.Join(t.TempDir(), "pipe"), filepath.Join(t.TempDir(), "log")
	testkit.Must(t, syscall.Mkfifo(pipe, 0o600))
	reader, err := os.OpenFile(pipe, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	testkit.Must(t, err)
	defer reader.Close()
	l, err := member.NewLogger(member.Log{File: pipe})
	testkit.Must(t, err)
	defer l.Close()
	for range 4096 {
		l.Info(strings.Repeat("x", 1024))
	}
	testkit.Must(t, errors.Join(l.Set(member.Log{File: file}), reader.Close()))
	testkit.Await(t, limit, "the notice about dropped lines in the new file", func() bool {
		text, err := os.ReadFile(file)
		return err == nil && strings.Contains(string(text), "dropped log lines")
	})
}

func TestServerEnv(t *testing.T) {
	cfg := newConfig(t)
	parse := func(env string) (member.Config, error) {
		return member.Parse("member.yaml", []byte("cluster: orders\nname: m1\naddress: "+cfg.Address+"\ndataDir: "+cfg.DataDir+
			"\nstore: {endpoints: ['"+cfg.Store.Endpoints[0]+"']}\nreplication: {password: {env: KEY}}\nserver: {env: {"+env+"}}\n"))
	}
	for _, name := range []string{"LC_ALL", "PGPASSWORD", "A=B"} {
		if _, err := parse(name + ": x"); err == nil || !strings.Contains(err.Error(), "server.env."+name) {
			t.Errorf("Parse with the variable %s = %v, want an error for its key", name, err)
		}
	}
	t.Setenv("KEY", "inherited")
	c, err := parse("WALG_JOBS: 04, https_proxy: hunter2, AWS_KEY: {env: KEY}")
	testkit.Must(t, err)
	if text, err := json.Marshal(c); err != nil || strings.Contains(string(text), "hunter2") {
		t.Errorf("JSON of the configuration = %s, %v; want masked values", text, err)
	}
	testkit.Must(t, os.Mkdir(c.DataDir, 0o755))
	c.Backup.Run = []string{"/bin/sh", "-c", `echo "${HOME:+home},$WALG_JOBS,$https_proxy,$AWS_KEY,$KEY"`}
	var out strings.Builder
	testkit.Must(t, c.RunBackup(t.Context(), &out))
	if want := "home,04,hunter2,inherited,\n"; !strings.Contains(out.String(), want) {
		t.Errorf("output of the backup program = %q, want %q", &out, want)
	}
}
