// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// checkNewNode reports what on this machine prevents the first start of a DCF node. The server itself would only
// log "Failed to Init DCF", and try again without end. A node that has run before is not checked, because it
// takes its address from its metadata instead of dcf_config.
func (st *starter) checkNewNode(ctx context.Context) error {
	settings := dcf.Settings(st.managed.parameters())
	dataPath := settings[dcf.ParamDataPath]
	entries, _ := os.ReadDir(dataPath) // checkGroupDir explains a missing directory
	hasRun := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != engine.LostFound })
	if hasRun || !filepath.IsAbs(dataPath) {
		return nil
	}
	faults := []error{st.checkGroupDir(dataPath)}
	nodes, _ := settings.Config() // without a valid list there is no address to check
	id, _ := settings.NodeID()
	if own, listed := nodes.Node(id); listed {
		faults = append(faults, checkNodeAddress(ctx, own.Addr))
	}
	return errors.Join(faults...)
}

// checkGroupDir checks that the server's user can write in a directory, or in the nearest parent that exists.
// A directory that its group may write in passes, because the group's bits can stand for an access list.
func (st *starter) checkGroupDir(path string) error {
	dir := path
	info, err := os.Stat(dir)
	for errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		info, err = os.Stat(dir)
	}
	if err != nil {
		return fmt.Errorf("cannot use %s: %w", dcf.ParamDataPath, err)
	}
	user := os.Geteuid()
	if st.dir.Owner.Set {
		user = st.dir.Owner.UID
	}
	const byOwner, byOthers = 0o200, 0o022
	needed := fs.FileMode(byOthers)
	if owner, known := posix.StatOf(info); !known || int(owner.UID) == user {
		needed = byOwner
	}
	if !info.IsDir() || info.Mode()&needed == 0 {
		return fmt.Errorf("cannot use %s %s: user %s cannot create files in %s: %w", dcf.ParamDataPath, path, st.dir.UserName, dir, fs.ErrPermission)
	}
	return nil
}

func checkNodeAddress(ctx context.Context, address netip.AddrPort) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address.String())
	switch {
	case err == nil:
		return listener.Close()
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%w: another program listens on %s, this node's address in %s", ErrPortInUse, address, dcf.ParamConfig)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%s gives this node the address %s, which this machine does not have; check %s", dcf.ParamConfig, address.Addr(), dcf.ParamNodeID)
	}
	return nil // the server may have privileges that this process lacks
}
