// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tools

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/cm"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
)

// dssInstance reads INST_ID.
func dssInstance(home string) (int, error) {
	text, err := os.ReadFile(filepath.Join(home, "cfg", "dss_inst.ini"))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if key, value, ok := strings.Cut(line, "="); ok && strings.TrimSpace(key) == "INST_ID" {
			return strconv.Atoi(strings.TrimSpace(value))
		}
	}
	return 0, nil
}

// dssServer is the dssserver process. It manages no files. It only competes for the lock that lets
// one instance write the volume's metadata.
func dssServer(argv []string, stdout, stderr io.Writer) int {
	home := os.Getenv("DSS_HOME")
	if i := slices.Index(argv, "-D"); i > 0 && i+1 < len(argv) {
		home = argv[i+1]
	}
	err := serveDSS(home, stdout)
	if err != nil {
		fmt.Fprintf(stderr, "dss failed to startup. %v\n", err)
		return 255
	}
	fmt.Fprintln(stdout, "DSS SERVER END.")
	return 0
}

func serveDSS(home string, stdout io.Writer) error {
	id, err := dssInstance(home)
	if err != nil {
		return err
	}
	volume, err := disk.Of(home)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(home, "process"), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(home, "process", "dss.process"), []byte(strconv.Itoa(os.Getpid())), 0o600); err != nil {
		return err
	}
	if err := disk.Change(volume, func(v *disk.State) error { v.Storage[id] = os.Getpid(); return nil }); err != nil {
		return err
	}
	ends := make(chan os.Signal, 1)
	signal.Notify(ends, syscall.SIGTERM, syscall.SIGUSR1)
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	var link *cm.Client
	fmt.Fprintln(stdout, "DSS SERVER STARTED.")
	for {
		status := ""
		if link == nil {
			if link, err = cm.Dial("dss", uint32(id)); err != nil {
				fmt.Fprintf(stdout, "dss: %v\n", err)
			}
		}
		if link != nil {
			if status, err = dssRole(link, volume, id); err != nil {
				_ = link.Close()
				link = nil
			}
		}
		if status != "" {
			if err := os.WriteFile(filepath.Join(home, "status"), []byte(status), 0o600); err != nil {
				return err
			}
		}
		if strings.Contains(status, "READWRITE") {
			if err := disk.Write(volume, id, func(*disk.State) {}); err != nil {
				return err // a volume error stops the server
			}
		}
		select {
		case <-ends:
			return os.Remove(filepath.Join(home, "status"))
		case <-tick.C:
		}
	}
}

// dssRole queries the lock's holder, and takes the lock if it is free. If another instance holds
// the lock, this dssserver is available only while that instance is running.
func dssRole(link *cm.Client, volume string, id int) (string, error) {
	const lock = "dss cm lock"
	if err := link.Refresh(); err != nil {
		return "", err
	}
	owner, code, err := link.Owner(lock)
	switch {
	case err != nil || code == cm.Timeout:
		return "", err
	case code != cm.Done:
		_, err := link.Lock(lock)
		return "", err
	case owner == uint32(id):
		return fmt.Sprintf("open and READWRITE.\nMaster id is %d .", id), nil
	}
	var v disk.State
	if err := disk.Change(volume, func(s *disk.State) error { v = *s; return nil }); err != nil || !postmaster.Alive(v.Storage[int(owner)]) {
		return "", err
	}
	return fmt.Sprintf("open and READONLY.\nMaster id is %d .", owner), nil
}

// dssCmd implements the dsscmd subcommands that gausskit's engine uses.
func dssCmd(argv []string, stdout io.Writer) int {
	home := os.Getenv("DSS_HOME")
	id, err := dssInstance(home)
	volume, verr := disk.Of(home)
	if err = errors.Join(err, verr); err != nil || len(argv) < 2 {
		fmt.Fprintf(stdout, "dsscmd: %v\n", err)
		return 255
	}
	peer := id
	if i := slices.Index(argv, "-i"); i > 0 && i+1 < len(argv) {
		peer, _ = strconv.Atoi(argv[i+1])
	}
	var s disk.State
	code := 0
	err = disk.Change(volume, func(state *disk.State) error {
		defer func() { s = *state }()
		has := func(n int) bool { return slices.Contains(state.Hosts, n) }
		without := func(n int) { state.Hosts = slices.DeleteFunc(state.Hosts, func(h int) bool { return h == n }) }
		switch argv[1] {
		case "reghl":
			without(id)
			state.Hosts = append(state.Hosts, id)
			slices.Sort(state.Hosts)
			fmt.Fprintln(stdout, "Succeed to register host.")
		case "unreghl":
			without(id)
			fmt.Fprintln(stdout, "Succeed to unregister host.")
		case "kickh":
			if !has(id) || peer == id {
				code = 255
				fmt.Fprintf(stdout, "Failed to kick host, kickid %d.\n", peer)
				return nil
			}
			without(peer)
			fmt.Fprintf(stdout, "Begin to kick.\nSucceed to kick host, kickid %d.\n", peer)
		}
		return nil
	})
	if err != nil {
		fmt.Fprintln(stdout, err)
		return 255
	}
	switch argv[1] {
	case "reghl", "unreghl", "kickh":
		return code
	case "inq_reg":
		fmt.Fprintf(stdout, "iofence_key=%s\n", keys(s.Hosts, ","))
		if slices.Contains(s.Hosts, id) { // as in 7.0.0-RC2, the caller's key decides
			fmt.Fprintf(stdout, "The node %d is registered, inq_result = 2.\n", peer)
			return 2
		}
		fmt.Fprintf(stdout, "The node %d is not registered, inq_result = 0.\n", peer)
		return 0
	case "inq":
		holder := "-"
		if len(s.Hosts) > 0 {
			holder = strconv.Itoa(s.Hosts[0])
		}
		fmt.Fprintf(stdout, "Dev Generation RESKEY REGKEY\n%s 1 %s %s\nSucceed to inquiry LUN information, or inquiry reservations.\n",
			volume, holder, strings.TrimSuffix(keys(s.Hosts, ","), ","))
		return 0
	case "getstatus":
		status, err := os.ReadFile(filepath.Join(home, "status"))
		pid, perr := os.ReadFile(filepath.Join(home, "process", "dss.process"))
		n, _ := strconv.Atoi(string(pid))
		if err != nil || perr != nil || !alive(n) {
			return 255
		}
		fmt.Fprintf(stdout, "Server status of instance %d is %s\nDSS_MAINTAIN is FALSE.\n", id, status)
		return 0
	}
	fmt.Fprintf(stdout, "cmd:%s can not find.\n", argv[1])
	return 1
}

func keys(hosts []int, sep string) string {
	text := ""
	for _, h := range hosts {
		text += strconv.Itoa(h) + sep
	}
	return text
}
