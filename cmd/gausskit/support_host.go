// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/host/privilege"
	"github.com/gausskit/gausskit/internal/message/redact"
)

// secretsOf reads all secrets of a configuration. It fails only for one that exists, but that this user may not read.
func secretsOf(cfg *member.Config) (found redact.Secrets, denied error) {
	var walk func(v reflect.Value)
	walk = func(v reflect.Value) {
		if !v.IsValid() || !v.CanInterface() {
			return
		}
		if secret, ok := reflect.TypeAssert[member.Secret](v); ok {
			text, err := secret.Read()
			found = append(found, text)
			if errors.Is(err, fs.ErrPermission) {
				denied = err
			}
			return
		}
		switch v.Kind() {
		case reflect.Pointer:
			walk(v.Elem())
		case reflect.Struct:
			for i := range v.NumField() {
				walk(v.Field(i))
			}
		case reflect.Slice, reflect.Map:
			for _, element := range v.Seq2() {
				walk(element)
			}
		}
	}
	walk(reflect.ValueOf(cfg))
	return append(found, fenceOptions(&cfg.Fence)...), denied
}

// fenceOptions returns the values of the devices' options, which an agent's error can quote. It leaves out names and
// addresses, because they also occur where they are not about a device.
func fenceOptions(f *member.Fence) (values []string) {
	names := []string{"ip", "ipaddr", "plug", "port", "username", "login"}
	for _, h := range append([]member.FenceHost{{Options: f.Options}}, f.Hosts...) {
		for name, value := range h.Options {
			if !slices.Contains(names, name) {
				values = append(values, value)
			}
		}
	}
	return values
}

// hostFiles returns the description of this host, and the ends of its logs within a period.
func hostFiles(ctx context.Context, cfg *member.Config, secrets redact.Secrets, during period) map[string]string {
	host := fmt.Sprintf("%s, %s/%s, %d processors\n", time.Now().Format(time.RFC3339), runtime.GOOS, runtime.GOARCH, runtime.NumCPU())
	for _, name := range []string{"/etc/os-release", "/proc/version", "/proc/uptime", "/proc/loadavg", "/proc/meminfo", "/proc/sys/kernel/sem"} {
		if text, err := os.ReadFile(name); err == nil {
			host += fmt.Sprintf("\n%s:\n%s", name, text)
		}
	}
	files := map[string]string{"host.txt": host}
	add := func(name, path string, clean func(string) string) {
		text, err := logTail(path, during)
		if err == nil {
			files[name] = clean(text)
		} else if !errors.Is(err, fs.ErrNotExist) {
			files[name] = fmt.Sprintln(err)
		}
	}
	if cfg.Log.File != "" {
		add("manager.log", cfg.Log.File, secrets.Text)
	} else {
		files["manager.log"] = secrets.Text(journal(ctx, during))
	}
	if store, _ := cfg.EmbeddedConfig(); store.Dir != "" { // the directory does not depend on the secret
		add("store.log", filepath.Join(store.Dir, "store.log"), secrets.Text)
	}
	for i, path := range during.withRotated(cfg.ServerLogs()) {
		if ext := filepath.Ext(path); ext != ".csv" && ext != ".json" { // their messages cannot be told from statements by line
			add(fmt.Sprintf("server-%d.log", i+1), path, secrets.ServerLog)
		}
	}
	return files
}

func journal(ctx context.Context, during period) string {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	args := append([]string{"-u", "gausskit-member", "-o", "cat", "--no-pager"}, during.journalFlags()...)
	text, err := exec.CommandContext(ctx, "journalctl", args...).CombinedOutput()
	if err != nil {
		return fmt.Sprintf("%scannot read the journal: %v\n", text, err)
	}
	return string(text)
}

// logTail returns the last lines of a file. Root does not follow a link that the server's user could not.
func logTail(path string, during period) (text string, err error) {
	const limit = 4 << 20
	err = privilege.Pin(path, func(pinned string) error {
		f, err := os.OpenFile(pinned, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil {
			return err
		}
		if !info.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file", path)
		}
		if during != (period{}) {
			text, err = during.lines(f, 4*limit)
			return err
		}
		start := max(info.Size()-limit, 0)
		tail, err := io.ReadAll(io.NewSectionReader(f, start, limit))
		text = string(tail)
		if start > 0 {
			_, text, _ = strings.Cut(text, "\n") // the rest of a line lacks what marks it as private
		}
		return err
	})
	return text, err
}
