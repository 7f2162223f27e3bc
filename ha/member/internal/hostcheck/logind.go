// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hostcheck

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

var removeIPC = regexp.MustCompile(`(?m)^\s*(#?)\s*RemoveIPC\s*=\s*(\w+)`) // read-only

// RemoveIPC reports that logind would remove the shared memory of the server's user at a logout; see logind.conf(5).
func RemoveIPC(root fs.FS, user string, uid int) []string {
	const lastSystemUser = 999
	exists := func(name string) bool {
		_, err := fs.Stat(root, name)
		return err == nil
	}
	hasLogind := exists("run/systemd/system") && exists("run/systemd/seats") // only the first shows that systemd runs; see sd_booted(3)
	if !hasLogind || uid <= lastSystemUser || exists("var/lib/systemd/linger/"+user) {
		return nil
	}
	files, dropIns := []string{"usr/lib/systemd/logind.conf"}, map[string]string{}
	if exists("etc/systemd/logind.conf") {
		files = []string{"etc/systemd/logind.conf"}
	}
	for _, dir := range []string{"usr/lib", "usr/local/lib", "run", "etc"} {
		names, _ := fs.Glob(root, dir+"/systemd/logind.conf.d/*.conf") // the pattern is valid
		for _, name := range names {
			dropIns[path.Base(name)] = name
		}
	}
	for _, base := range slices.Sorted(maps.Keys(dropIns)) {
		files = append(files, dropIns[base])
	}
	value, explicit := "yes", false
	for _, name := range files {
		text, _ := fs.ReadFile(root, name) // each is optional
		for _, m := range removeIPC.FindAllStringSubmatch(string(text), -1) {
			// A comment shows the default, which differs between distributions.
			if isSet := m[1] == ""; isSet || !explicit {
				value, explicit = strings.ToLower(m[2]), isSet
			}
		}
	}
	if slices.Contains([]string{"no", "n", "false", "f", "off", "0"}, value) {
		return nil
	}
	return []string{fmt.Sprintf("%s is not a system user, so logind removes the server's shared memory when that user logs out; "+
		"set RemoveIPC=no in /etc/systemd/logind.conf, and restart systemd-logind", user)}
}
