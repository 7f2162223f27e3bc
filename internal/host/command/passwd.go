// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package command

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A container may run under a user ID that its image does not list. Database programs refuse to run
// without a passwd entry, so they get one from the nss_wrapper library.

// The variables that make a program use nss_wrapper.
const (
	preloadVariable = "LD_PRELOAD"
	passwdVariable  = "NSS_WRAPPER_PASSWD"
	groupVariable   = "NSS_WRAPPER_GROUP"
)

// ProvideUser gives the current user ID a name in all programs that this process starts from now on.
// It writes the user database to dir, which is also the home directory, and sets variables in this
// process's environment.
func ProvideUser(name, dir string) error {
	var found []string
	for _, pattern := range []string{"/usr/lib/*-linux-*", "/usr/lib64", "/usr/lib", "/usr/local/lib"} {
		matches, _ := filepath.Glob(pattern + "/libnss_wrapper.so") // the patterns are valid
		found = append(found, matches...)
	}
	uid, gid := os.Getuid(), os.Getgid()
	if len(found) == 0 {
		return fmt.Errorf("user ID %d has no entry in /etc/passwd, which the database's programs require: add one, or install nss_wrapper (Debian: libnss-wrapper)",
			uid)
	}
	if strings.ContainsAny(name+dir, ":\n") {
		return fmt.Errorf("cannot create a passwd entry for user ID %d: %q or %q contains a colon or a line break", uid, name, dir)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("cannot create a passwd entry for user ID %d: %w", uid, err)
	}
	errs := []error{}
	for variable, file := range map[string][2]string{
		passwdVariable: {"passwd", fmt.Sprintf("root:x:0:0::/root:/bin/sh\n%s:x:%d:%d::%s:/bin/sh\n", name, uid, gid, dir)},
		groupVariable:  {"group", fmt.Sprintf("%s:x:%d:\n", name, gid)},
	} {
		path := filepath.Join(dir, file[0])
		if old, _ := os.ReadFile(path); string(old) != file[1] { // a full disk must not prevent a restart
			errs = append(errs, atomicfile.Write(path, []byte(file[1]), 0o600, atomicfile.Owner{}))
		}
		errs = append(errs, os.Setenv(variable, path))
	}
	if preload := os.Getenv(preloadVariable); !strings.Contains(preload, found[0]) {
		errs = append(errs, os.Setenv(preloadVariable, strings.TrimSpace(found[0]+" "+preload)))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("cannot create a passwd entry for user ID %d: %w", uid, err)
	}
	return nil
}

// withUserDatabase adds the variables of nss_wrapper to an environment, if this process has them.
func withUserDatabase(env []string) []string {
	if os.Getenv(passwdVariable) == "" {
		return env
	}
	for _, name := range []string{preloadVariable, passwdVariable, groupVariable} {
		if !slices.ContainsFunc(env, func(v string) bool { return strings.HasPrefix(v, name+"=") }) {
			env = append(env, name+"="+os.Getenv(name))
		}
	}
	return env
}
