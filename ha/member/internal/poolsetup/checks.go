// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package poolsetup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// CheckPrograms reports the files that an installation lacks for shared storage.
func CheckPrograms(home string) error {
	var errs []error
	for _, need := range []struct{ file, source string }{
		{"bin/dssserver", "an edition of openGauss with resource pooling"},
		{"lib/libdms.so", "an edition of openGauss with resource pooling"},
		{"lib/libclient.so", "openGauss's CM package, although CM itself does not run"},
	} {
		if _, err := os.Stat(filepath.Join(home, need.file)); err != nil {
			errs = append(errs, fmt.Errorf("%w; shared storage needs that file from %s", err, need.source))
		}
	}
	return errors.Join(errs...)
}

// checkHost refuses a run that could damage data. Begun means that an earlier run was interrupted.
func (p *Pool) checkHost(ctx context.Context, own netip.Addr, begun bool) error {
	var errs []error
	for _, i := range p.Instances {
		if i.Address.Addr() != own {
			errs = append(errs, cmp.Or(checkStopped(ctx, i.Address), checkStopped(ctx, netip.AddrPortFrom(i.Address.Addr(), i.dssPort()))))
			continue
		}
		errs = append(errs, checkUnused(i.DataDir+".run")) // a manager creates it
		if !begun {
			errs = append(errs, checkUnused(i.DataDir))
		}
	}
	formats := !begun && own == p.Instances[0].Address.Addr()
	for _, volume := range p.Volumes {
		switch {
		case !p.Trial:
			errs = append(errs, checkDevice(volume, formats))
		case formats:
			errs = append(errs, checkUnused(volume))
		}
	}
	return errors.Join(errs...)
}

// checkUnused accepts a missing path and an empty directory.
func checkUnused(path string) error {
	entries, err := os.ReadDir(path)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && len(entries) == 0) {
		return nil
	}
	if err != nil && !errors.Is(err, syscall.ENOTDIR) {
		return err
	}
	return fmt.Errorf("%s is in use; a new pool replaces no data, so move it or choose another location", path)
}

// checkStopped verifies that a port of another host is closed. This host's dssserver would overwrite the metadata of one that runs there.
func checkStopped(ctx context.Context, address netip.AddrPort) error {
	dialer := net.Dialer{Timeout: 10 * time.Second}
	conn, err := dialer.DialContext(ctx, "tcp", address.String())
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return nil
	case err != nil:
		return fmt.Errorf("cannot verify that no dssserver runs on %s: %w; start that host, and open the port", address.Addr(), err)
	}
	_ = conn.Close() // nothing was sent
	return fmt.Errorf("%s is in use; run gausskit init on one host at a time, and before any member starts", address)
}

func checkDevice(path string, formats bool) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.Mode().Type() != fs.ModeDevice {
		return fmt.Errorf("%s is not a block device; for plain files on one machine, use --storage-trial", path)
	}
	if formats {
		return checkBlank(path, f)
	}
	return nil
}

// checkBlank protects a file system or partition table, because dsscmd recognizes only its own header.
func checkBlank(path string, device io.Reader) error {
	start := make([]byte, 4<<20)
	if _, err := io.ReadFull(device, start); err != nil {
		return fmt.Errorf("cannot read %s: %w", path, err)
	}
	if slices.Max(start) != 0 {
		return fmt.Errorf("%s contains data; if it may be destroyed, run: dd if=/dev/zero of=%[1]s bs=1M count=4 conv=fsync", path)
	}
	return nil
}
