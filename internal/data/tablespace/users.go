// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tablespace

import (
	"os"
	"path/filepath"
)

// Server is a running server on this machine.
type Server struct {
	DataDir string // as the server sees it
	Path    string // leads to the data directory from this process
}

// Users returns the running servers that have a tablespace in dir, except the one in the given data
// directory. It lists a server once for each of its processes.
func Users(dir, except string) (servers []Server) {
	info, err := os.Stat(dir)
	if err != nil {
		return nil
	}
	links, _ := filepath.Glob("/proc/[0-9]*/cwd/pg_tblspc/[0-9]*") // the pattern is valid
	own, _ := os.Stat(except)                                      // nil matches no directory
	for _, link := range links {
		target, err := os.Readlink(link)
		if err != nil {
			continue
		}
		cwd := filepath.Dir(filepath.Dir(link))
		if data, err := os.Stat(cwd); err == nil && os.SameFile(own, data) {
			continue
		}
		// The process may see different paths.
		if other, err := os.Stat(filepath.Join(filepath.Dir(cwd), "root", target)); err == nil && os.SameFile(info, other) {
			data, err := os.Readlink(cwd)
			if err != nil {
				data = cwd
			}
			servers = append(servers, Server{DataDir: data, Path: cwd})
		}
	}
	return servers
}
