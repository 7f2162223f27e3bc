// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssdb

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// scratchSize is the size of a scratch volume. Its file is sparse, and the caller watches the free space.
const scratchSize = 8 << 40

// maxVolumePath is the length at which DSS cuts the path of a volume, also after resolving links (dss_diskgroup.c: dss_check_entry_path).
const maxVolumePath = 63

// StartScratch starts a server on empty volumes in [Options].Dir. Its groups have the same names as those of the
// storage, because the links of tablespaces and the WAL contain those names.
func (s *Storage) StartScratch(ctx context.Context, o Options) (*Server, error) {
	dir, err := filepath.EvalSymlinks(o.Dir)
	if err != nil {
		return nil, err
	}
	volume := func(i int) string { return filepath.Join(dir, strconv.Itoa(i)) }
	if excess := len(volume(0)) - maxVolumePath; excess > 0 {
		return nil, fmt.Errorf("DSS cannot use the volume %s; choose a backupVerify.dir whose path is at least %d bytes shorter", volume(0), excess)
	}
	ports, err := freeAddresses(3)
	if err != nil {
		return nil, err
	}
	key, err := s.scratchMemoryKey()
	if err != nil {
		return nil, err
	}
	home, owner := filepath.Join(o.Dir, "dss"), o.Account.Owner
	scratch := &Storage{Home: home, Data: s.Data, WAL: s.WAL, settings: map[string]string{
		dms.ParamEnableDSS: "on", dms.ParamEnableDMS: "on", dms.ParamInstanceID: "0", dms.ParamDataVG: s.Data, dms.ParamXLogVG: s.WAL,
		dms.ParamSocket: "UDS:" + home + "/.dss_unix_d_socket",
		// The second instance never runs. Without it, the server reserves no process for its receiving threads (proc.h).
		dms.ParamURL:                    "0:" + ports[1] + ",1:" + ports[2],
		"ss_interconnect_channel_count": "2", "ss_work_thread_count": "16", "ss_recv_msg_pool_size": "32MB",
	}}
	volumes := ""
	groups := slices.Compact([]string{strings.TrimPrefix(s.Data, "+"), strings.TrimPrefix(s.WAL, "+")})
	for i, group := range groups {
		volumes += group + ":" + volume(i) + "\n"
	}
	inst := fmt.Sprintf("INST_ID=0\nDSS_NODES_LIST=0:%s\nLSNR_PATH=%s\nSTORAGE_MODE=DISK\n_DISK_LOCK_FILE_PATH=%[2]s\n_SHM_KEY=%d\nDSS_CM_SO_NAME=libclient.so\n",
		ports[0], home, key)
	for _, dir := range []string{home, filepath.Join(home, "cfg"), filepath.Join(home, "log")} {
		if err := engine.MakeDir(dir, owner); err != nil {
			return nil, err
		}
	}
	for file, text := range map[string]string{dss.InstPath(home): inst, dss.VGsPath(home): volumes} {
		if err := atomicfile.Write(file, []byte(text), 0o600, owner); err != nil {
			return nil, err
		}
	}
	for i, group := range groups {
		if err := (&Server{Storage: scratch, Options: o}).createGroup(ctx, group, volume(i)); err != nil {
			return nil, fmt.Errorf("cannot create the scratch volume group %s: %w", group, err)
		}
	}
	return scratch.Start(ctx, o)
}

func (s *Server) createGroup(ctx context.Context, group, file string) error {
	if err := atomicfile.Write(file, nil, 0o600, s.Account.Owner); err != nil {
		return err
	}
	if err := os.Truncate(file, scratchSize); err != nil {
		return err
	}
	return s.client().CreateGroup(ctx, group, file, 0)
}

// freeAddresses returns unused addresses on the loopback interface.
func freeAddresses(n int) (addresses []string, err error) {
	for range n {
		l, err := net.Listen("tcp4", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close()
		addresses = append(addresses, l.Addr().String())
	}
	return addresses, nil
}
