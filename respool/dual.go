// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"errors"
	"fmt"
	"net/netip"
	"path"
	"strconv"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/replconn"
)

// DisasterMode specifies how the WAL of one cluster reaches the other.
type DisasterMode string

// The disaster recovery modes.
const (
	Dorado DisasterMode = "dorado" // the storage array replicates the WAL volume group
	Stream DisasterMode = "stream" // the WAL is sent over a replication connection
)

// Dual describes two clusters, the second of which follows the first.
type Dual struct {
	Mode    DisasterMode `json:"mode"`
	Primary Cluster      `json:"primary"`
	Standby Cluster      `json:"standby"`
	// SeparatePort makes the channels between the clusters use the port after each member's. Set it for every new pair: a
	// server admits only administrators on the port of a channel. Without it, the plan is that of earlier releases.
	SeparatePort bool `json:"separatePort,omitempty"`
	// Shared is the WAL file that both clusters share. It is used in dorado mode up to release
	// 6.0.0-RC1. Those releases have no separate volume group for WAL (ss_dss_xlog_vg_name). Later
	// releases keep a record in that group instead.
	Shared *SharedLog `json:"shared,omitempty"`
}

// SharedLog is the replicated device that carries the WAL between two clusters, or a file that
// simulates such a device.
type SharedLog struct {
	Path        string `json:"path"`        // xlog_file_path, the same on all members of both clusters
	Size        int64  `json:"size"`        // xlog_file_size in bytes, a multiple of 1 GiB
	PrimaryLock string `json:"primaryLock"` // xlog_lock_file_path, one per cluster
	StandbyLock string `json:"standbyLock"`
}

// side holds the information that one cluster of a [Dual] needs about the other cluster.
type side struct {
	dual    *Dual
	standby bool
	fresh   bool // the cluster is being created and does not replicate from the other one yet
}

// Sides returns the two clusters, set up so that their generated files refer to each other.
func (d Dual) Sides() (primary, standby Cluster) {
	primary, standby = d.Primary, d.Standby
	primary.side, standby.side = &side{dual: &d}, &side{dual: &d, standby: true}
	return primary, standby
}

// hasLogGroup reports whether a release supports a separate volume group for WAL, which an array
// can replicate.
func hasLogGroup(r release.Release) bool { return conf.Known(dms.ParamXLogVG).Has(r) }

// other returns the members of the other cluster.
func (s *side) other() []Member {
	if s.standby {
		return s.dual.Primary.Members
	}
	return s.dual.Standby.Members
}

// remote returns the distinct addresses of the other cluster's machines.
func (s *side) remote() []netip.Addr {
	if s == nil {
		return nil
	}
	var addrs []netip.Addr
	seen := map[netip.Addr]bool{}
	for _, m := range s.other() {
		if !seen[m.Addr] {
			seen[m.Addr] = true
			addrs = append(addrs, m.Addr)
		}
	}
	return addrs
}

// runMode returns the value to use for CLUSTER_RUN_MODE, cluster_run_mode and the option -z.
func (s *side) runMode() string {
	if s.standby {
		return runStandby
	}
	return runPrimary
}

const (
	runPrimary = "cluster_primary"
	runStandby = "cluster_standby"
)

// inst returns the dual-cluster settings for dss_inst.ini.
func (s *side) inst(c Cluster) []Setting {
	if s == nil || s.dual.Mode != Dorado || !dss.ParamReleases("CLUSTER_RUN_MODE").Has(c.Release) || c.log() == c.Data {
		return nil
	}
	mode := s.runMode()
	if s.fresh {
		mode = runPrimary
	}
	return []Setting{{"CLUSTER_RUN_MODE", mode}, {"XLOG_VG_ID", strconv.Itoa(c.group(c.log()))}}
}

// settings returns the dual-cluster settings for postgresql.conf.
func (s *side) settings(c Cluster, member int) []Setting {
	if s == nil {
		return nil
	}
	m := c.Members[member]
	var settings []Setting
	add := func(name, value string) { settings = append(settings, Setting{name, value}) }
	known := func(name string) bool { return conf.Known(name).Has(c.Release) }
	switch {
	case known(dms.ParamDisasterMode):
		add(dms.ParamDisasterMode, string(s.dual.Mode))
	case s.dual.Mode == Stream:
		add("ss_stream_cluster", "on")
	case known("ss_enable_dorado"):
		add("ss_enable_dorado", "on")
	default:
		add("cluster_run_mode", s.runMode())
	}
	role := "master"
	if s.standby {
		role = "standby"
	}
	add("application_name", "dn_"+role+"_"+strconv.Itoa(member))
	for i, o := range s.other() {
		channel := replconn.Channel{
			Local:  replconn.Endpoint{Host: replconn.HostFrom(m.Addr), Port: s.dual.channelPort(m)},
			Remote: replconn.Endpoint{Host: replconn.HostFrom(o.Addr), Port: s.dual.channelPort(o)},
		}
		add("cross_cluster_replconninfo"+strconv.Itoa(i+1), channel.String())
	}
	add("ha_module_debug", "off")
	if s.dual.Mode == Stream { // otherwise, commits would wait for the other cluster (syncrep.cpp: SyncRepWaitForLSN)
		add("synchronous_standby_names", "")
	}
	if l := s.dual.Shared; l != nil {
		add("xlog_file_path", l.Path)
		add("xlog_file_size", strconv.FormatInt(l.Size, 10))
		add("xlog_lock_file_path", s.lock())
	}
	return settings
}

func (d *Dual) channelPort(m Member) uint16 {
	if d.SeparatePort {
		return m.Port + 1
	}
	return m.Port
}

func (s *side) lock() string {
	if s.standby {
		return s.dual.Shared.StandbyLock
	}
	return s.dual.Shared.PrimaryLock
}

// Check reports all problems in the description, both within each cluster and between them. Errors
// match [ErrInvalid].
func (d Dual) Check() error {
	primary, standby := d.Sides()
	errs := []error{primary.Check(), standby.Check()}
	bad := func(field, format string, args ...any) {
		errs = append(errs, fmt.Errorf("%w: %s: %s", ErrInvalid, field, fmt.Sprintf(format, args...)))
	}
	r := d.Primary.Release
	if d.Standby.Release != r {
		bad("Standby.Release", "%s: must match the primary cluster, which has %s", d.Standby.Release, r)
	}
	known := func(name string) bool { return conf.Known(name).Has(r) }
	oldStyle := !hasLogGroup(r)
	switch {
	case d.Mode != Dorado && d.Mode != Stream:
		bad("Mode", "%q: want %q or %q", d.Mode, Dorado, Stream)
	case d.Mode == Stream && !known(dms.ParamDisasterMode) && !known("ss_stream_cluster"):
		bad("Mode", "release %s does not support %s", r, Stream)
	case !r.Can(release.CrossClusterBuild):
		bad("Mode", "release %s cannot build one cluster from another", r)
	case d.Mode == Dorado && !oldStyle && (d.Primary.log() == d.Primary.Data || d.Standby.log() == d.Standby.Data):
		bad("Mode", "%s replicates the WAL volume group, which must be separate from the data group", Dorado)
	}
	if (d.Shared != nil) != (oldStyle && d.Mode == Dorado) {
		bad("Shared", "is required in mode %s on releases without ss_dss_xlog_vg_name, and not allowed otherwise", Dorado)
	}
	if l := d.Shared; l != nil {
		for field, p := range map[string]string{"Path": l.Path, "PrimaryLock": l.PrimaryLock, "StandbyLock": l.StandbyLock} {
			if !path.IsAbs(p) || path.Clean(p) != p {
				bad("Shared."+field, "%q: want an absolute path", p)
			}
		}
	}
	if kind := d.Primary.Manager.Kind; d.managed() && d.Standby.Manager.Kind != kind {
		bad("Standby.Manager.Kind", "%q: must match the primary cluster, which has %q", d.Standby.Manager.Kind, kind)
	}
	for _, c := range []Cluster{d.Primary, d.Standby} {
		if len(c.Members) > replconn.SlotsPerKind {
			bad(c.Name, "has %d members, but the other cluster supports only %d channels", len(c.Members), replconn.SlotsPerKind)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	for _, f := range Lint(Input{Release: r, Sites: d.Sites()}).Findings {
		if f.Severity == SeverityError {
			errs = append(errs, fmt.Errorf("%w: %s", ErrInvalid, f))
		}
	}
	return errors.Join(errs...)
}

// managed reports whether nodes of package ha manage either cluster.
func (d Dual) managed() bool {
	return d.Primary.Manager.Kind == ManagerNodes || d.Standby.Manager.Kind == ManagerNodes
}

// Sites returns the files of both clusters, for [Lint].
func (d Dual) Sites() []Site {
	primary, standby := d.Sides()
	return []Site{primary.Site(), standby.Site()}
}
