// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"path"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
)

// groupAt returns the location of a volume group's line.
func (n *nodeView) groupAt(g dss.VG) at { return at{n.VGs.Path, g.Line, g.Name} }

// seen calls the callback for each of the node's volume groups, skipping groups whose volume was
// not inspected.
func (l *linter) seen(n *nodeView, each func(dss.VG, Volume)) {
	if n.vgs == nil {
		l.needs("dss_vg_conf.ini")
		return
	}
	for _, g := range n.vgs.Groups() {
		if n.Facts == nil {
			l.needs("Facts.Volumes")
			continue
		}
		v, ok := n.Facts.Volumes[g.Path]
		if !ok {
			l.needs("Facts.Volumes")
			continue
		}
		each(g, v)
	}
}

// volumes checks rule 14: volumes exist, match across hosts, and have the right owner and volume
// group.
func (l *linter) volumes() {
	identity := map[string]string{} // the volume identity that the first node sees, keyed by site and group
	for _, n := range l.all() {
		if n.vgs != nil {
			for _, g := range n.vgs.Groups() {
				if len(g.Path) > dss.MaxNameLength {
					l.bad(n, n.groupAt(g), fmt.Sprintf("the path has %d bytes, but dssserver truncates it to %d", len(g.Path), dss.MaxNameLength),
						"choose a shorter path, or a link")
				}
			}
		}
		inNode := map[string]string{}
		l.seen(n, func(g dss.VG, v Volume) {
			if !v.Exists {
				l.bad(n, n.groupAt(g), g.Path+" does not exist", "create it, or correct the path")
				return
			}
			if v.Owner != "" && n.Facts.User != "" && v.Owner != n.Facts.User {
				l.bad(n, n.groupAt(g), g.Path+" belongs to "+v.Owner+", but the servers run as "+n.Facts.User, "change its owner with chown")
			}
			if v.Group != "" && v.Group != g.Name {
				l.bad(n, n.groupAt(g), g.Path+" is a volume of group "+v.Group, "use another volume, or use the name of that group")
			}
			if v.Identity == "" {
				l.needs("Volume.Identity")
				return
			}
			if o, again := inNode[v.Identity]; again {
				l.bad(n, n.groupAt(g), g.Path+" is the same device as that of group "+o, "use another volume")
			}
			inNode[v.Identity] = g.Name
			key := n.site.Name + "\x00" + g.Name
			if first, ok := identity[key]; ok && first != v.Identity {
				l.bad(n, n.groupAt(g), fmt.Sprintf("%s is device %s, but %s on another node", g.Path, v.Identity, first),
					"use the same device on all hosts; its name under /dev can differ from host to host")
			} else if !ok {
				identity[key] = v.Identity
			}
		})
	}
	l.betweenSites()
}

// betweenSites reports a volume that is used by two clusters on the same host.
func (l *linter) betweenSites() {
	for _, group := range l.hosts() {
		owner := map[string]*nodeView{}
		for _, n := range group {
			if n.vgs == nil {
				continue
			}
			for _, g := range n.vgs.Groups() {
				if g.Path == "" {
					continue
				}
				p := path.Clean(g.Path)
				if o, taken := owner[p]; taken && o.site != n.site && !l.replicated(n, o, g) {
					l.bad(n, n.groupAt(g), g.Path+" is also a volume of cluster "+o.site.Name, "use another volume")
				} else if !taken {
					owner[p] = n
				}
			}
		}
	}
}

// replicated reports whether a group is the WAL group of two clusters in dorado mode. In that case,
// one file shared by both simulates the array's replication.
func (l *linter) replicated(a, b *nodeView, g dss.VG) bool {
	for _, n := range []*nodeView{a, b} {
		mode, _ := l.disaster(n)
		if log := n.settings[dms.ParamXLogVG]; mode != string(Dorado) || log != "+"+g.Name || log == n.settings[dms.ParamDataVG] {
			return false
		}
	}
	return true
}

// fewGB is the space that a database needs in addition to its tables. Each WAL segment is 1 GiB.
const fewGB = 4 << 30

// sizes checks rule 15: volumes are large enough.
func (l *linter) sizes() {
	for _, n := range l.all() {
		l.seen(n, func(g dss.VG, v Volume) {
			switch least := minVolume(8 << 20); {
			case v.Size == 0:
				l.needs("Volume.Size")
			case v.Size < least:
				l.bad(n, n.groupAt(g), fmt.Sprintf("%s has %d bytes, but DSS needs %d", g.Path, v.Size, least), "use a larger volume")
			case v.Size < fewGB:
				l.warn(n, n.groupAt(g), fmt.Sprintf("%s has %d MiB, but a database needs several GiB", g.Path, v.Size>>20), "use a larger volume")
			}
		})
	}
}

// storageMode checks rule 16: STORAGE_MODE suits the hosts and volumes.
func (l *linter) storageMode() {
	l.fromDSS()
	for _, n := range l.withInst(l.all()) {
		mode := Storage(strings.ToUpper(n.text("STORAGE_MODE", l)))
		if mode != StorageShared && mode != StorageRAID {
			continue
		}
		l.seen(n, func(g dss.VG, v Volume) {
			switch {
			case !v.Exists:
			case !v.Block:
				l.bad(n, n.ini("STORAGE_MODE"), fmt.Sprintf("is %s, but %s is a plain file, which cannot be fenced", mode, g.Path),
					"use a block device, or use mode DISK if all instances are on one host")
			case !v.Reserves:
				l.bad(n, n.ini("STORAGE_MODE"), fmt.Sprintf("is %s, but %s does not support reservations, so dsscmd kickh cannot fence a host", mode, g.Path),
					"use a device with SCSI-3 persistent reservations")
			}
		})
	}
}
