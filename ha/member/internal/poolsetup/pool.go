// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package poolsetup

import (
	"fmt"
	"hash/crc32"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/backup/dssdb"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/respool"
)

// Pool describes a new resource pool.
type Pool struct {
	Name      string
	Instances []Instance // in the order of their IDs
	// Volumes are the devices for data and, optionally, for WAL.
	Volumes []string
	// Trial means that all instances share this machine, and that the volumes are files to create.
	Trial   bool
	Clients netip.Prefix  // the network whose clients may log in with a password
	TLS     bool          // those clients must use TLS
	Options []string      // for gs_initdb
	TTL     time.Duration // the cluster's setting

	Programs string // the installation
	Release  release.Release
	Account  engine.Account
}

// Instance is one member's part of a pool.
type Instance struct {
	Address netip.AddrPort // of the database server
	DataDir string
}

// DSSHome returns the DSS_HOME of the instance with the given data directory.
func DSSHome(dataDir string) string { return dataDir + ".dss" }

// Home returns the GAUSSHOME of the instance with the given data directory. It consists of links to the installation,
// because each manager creates a socket in the directory "bin".
func Home(dataDir string) string { return dataDir + ".app" }

// dssPort returns the port on which the instance's dssserver accepts the others.
func (i Instance) dssPort() uint16 { return i.Address.Port() + 10 }

// Plan returns the steps that create the instances at an address.
func (p *Pool) Plan(own netip.Addr) (plan.Plan, error) {
	// The hash usually also avoids the key of a pool that is stopped now.
	key, err := dssdb.ChooseMemoryKey(DSSHome(p.local(own)[0].DataDir), crc32.ChecksumIEEE([]byte(p.Volumes[0])))
	if err != nil {
		return plan.Plan{}, err
	}
	all, err := p.cluster(key).Plan()
	all.Steps = slices.DeleteFunc(all.Steps, func(s plan.Step) bool { return s.Host != own.String() })
	return all, err
}

func (p *Pool) cluster(shmKey int) respool.Cluster {
	first := p.Instances[0].DataDir
	c := respool.Cluster{
		Name: p.Name, Release: p.Release, Data: "data", Storage: respool.StorageShared,
		Groups:  []respool.Group{{Name: "data", Volume: p.Volumes[0]}},
		Manager: respool.Manager{Kind: respool.ManagerNodes},
		Clients: []netip.Prefix{p.Clients}, ClientsNeedTLS: p.TLS,
		Install: respool.Install{
			Home: p.Programs, User: p.Account.Name, OS: p.Account.Name, Init: p.initOptions(),
			Logs: filepath.Join(DSSHome(first), "log"), Root: p.Account.HomeOr(filepath.Dir(first)),
		},
	}
	if dss.ParamReleases(messageTimeout).Has(p.Release) {
		c.DSSParams = map[string]string{messageTimeout: fmt.Sprint(messageWait(p.TTL).Milliseconds())}
	}
	if len(p.Volumes) > 1 {
		c.Log = "log"
		c.Groups = append(c.Groups, respool.Group{Name: c.Log, Volume: p.Volumes[1]})
	}
	for id, i := range p.Instances {
		c.Members = append(c.Members, respool.Member{
			Name: fmt.Sprint("dn_", 6001+id), Host: i.Address.Addr().String(), Addr: i.Address.Addr(), Port: i.Address.Port(), DSSPort: i.dssPort(),
			DataDir: i.DataDir, DSSHome: DSSHome(i.DataDir), ShmKey: shmKey,
		})
	}
	if p.Trial {
		shrink(&c)
	}
	return c
}

const messageTimeout = "MES_WAIT_TIMEOUT"

// messageWait returns how long a dssserver waits for another. A failover waits that long for a request to the lost host, so
// it is below the default of 10 s. But the master gives up on a standby after five attempts (dss_mes.c:
// dss_broadcast_msg_with_try), and by then a lost one must have been dropped.
//
// For example, a TTL of 5 s gives 2 s, so the attempts last 10 s, which leaves 5 s for the fence.
func messageWait(ttl time.Duration) time.Duration {
	return min(max(2*ttl/5, 2*time.Second), 10*time.Second)
}

// initOptions adds the default locale and encoding, unless the options name a locale. A later option overrides an earlier one.
func (p *Pool) initOptions() []string {
	isLocale := func(o string) bool { return strings.HasPrefix(o, "--locale") || strings.HasPrefix(o, "--lc-ctype") }
	if i := slices.IndexFunc(p.Options, isLocale); i >= 0 && !strings.HasSuffix(p.Options[i], "=C") {
		return p.Options
	}
	return append([]string{"--locale=C", "--encoding=UTF8"}, p.Options...)
}

// shrink fits a pool into sparse files and the memory of a small machine.
func shrink(c *respool.Cluster) {
	c.Storage = respool.StorageDisk
	c.LockDir = filepath.Dir(c.Groups[0].Volume)
	for i := range c.Groups {
		c.Groups[i].Size, c.Groups[i].Unit = 12<<30, 2048
	}
	c.Params = map[string]string{
		"shared_buffers": "128MB", "bulk_write_ring_size": "16MB", "cstore_buffers": "16MB", "max_connections": "60", "max_process_memory": "3GB",
		"ss_interconnect_channel_count": "2", "ss_work_thread_count": "16", "ss_recv_msg_pool_size": "32MB",
		"wal_file_init_num": "0", "wal_keep_segments": "2", "checkpoint_segments": "1", // a segment has 1 GiB, and each backup uses two
	}
}
