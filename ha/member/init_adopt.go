// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/format/configfile"
	"github.com/gausskit/gausskit/internal/format/guc"
	"github.com/gausskit/gausskit/replconn"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// OM's XML file lists the servers, but describes them as they were installed. This file therefore takes
// the settings from the postgresql.conf of this host's server, and refuses an XML file that contradicts it.

const adoptByHand = "see docs/opengauss/opengauss-adopt.md#write-the-member-files-yourself"

// readInstallation reads the XML file, and fills in the options that are the same on all hosts.
func (o *InitOptions) readInstallation() (x gssdr.Installation, err error) {
	if o.TLS || o.DCF {
		return x, errors.New("an adoption keeps the servers as they are, so it cannot add TLS or DCF; turn on TLS after the take-over")
	}
	text, err := configfile.ReadFile(o.Adopt, configfile.MaxSize)
	if err != nil {
		return x, err
	}
	if x, err = gssdr.ParseInstallation(o.Adopt, text); err != nil {
		return x, err
	}
	if x.DSSHome != "" {
		return x, fmt.Errorf("%s describes a cluster on shared storage; write its member files as in docs/deploy/migrate-cm.md#shared-storage", o.Adopt)
	}
	var members []string
	for _, s := range x.Servers {
		members = append(members, s.Name+"="+s.IP.String())
	}
	for _, renamed := range o.Members {
		_, host, _ := strings.Cut(renamed, "=")
		i := slices.IndexFunc(x.Servers, func(s gssdr.Server) bool { return s.IP.String() == host })
		if i < 0 {
			return x, fmt.Errorf("member %q: want NAME=IP with the backIp1 of a server in %s", renamed, o.Adopt)
		}
		members[i] = renamed
	}
	o.Members = members
	o.Engine = OpenGauss
	o.Cluster = cmp.Or(o.Cluster, x.Name)
	o.Programs = cmp.Or(o.Programs, x.App)
	o.Port = cmp.Or(o.Port, int(x.Port))
	return x, nil
}

// planAdoption adds what keeps this host's server working as it does.
func (f *initFile) planAdoption(x gssdr.Installation) error {
	own := x.Servers[slices.Index(f.peers, f.self)]
	f.DataDir = cmp.Or(f.DataDir, own.Dir)
	if own.Cascade {
		f.tags = append(f.tags, "cascade: true")
	}
	if own.Zone != "" {
		f.tags = append(f.tags, "zone: "+scalars(own.Zone))
	}
	path := filepath.Join(f.DataDir, "postgresql.conf")
	config, err := conf.Load(path)
	if err != nil {
		return fmt.Errorf("read the settings of %s: %w; if its data directory has moved, pass --data-dir", f.self.Name, err)
	}
	settings := config.Effective()
	if err := f.compareWithServer(settings); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	f.listen = settings["listen_addresses"]
	f.parameters = keptParameters(settings)
	if err := f.keepDurability(settings, x.Servers); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// compareWithServer returns an error if the member file would not describe the server.
func (f *initFile) compareWithServer(settings conf.Settings) error {
	if isOn, _ := guc.Bool(settings["enable_dcf"]); isOn {
		return errors.New("the server belongs to a DCF group, which has no shadow mode; see docs/opengauss/dcf.md")
	}
	if port := cmp.Or(settings["port"], "5432"); port != strconv.Itoa(f.Port) {
		return fmt.Errorf("the server has the port %s, not %d; pass --port on all hosts", port, f.Port)
	}
	if name := settings["application_name"]; name != "" && !strings.EqualFold(name, f.self.Name) {
		return fmt.Errorf("the server has the application_name %s, not %s; add the argument %[1]s=%[3]s on all hosts", name, f.self.Name, f.self.Host)
	}
	if listen := settings["listen_addresses"]; omitsAddress(listen, f.self.Host) {
		return fmt.Errorf("the server accepts clients only on %s, as with dataListenIp1, but the managers also connect to its replication address %s; "+
			"on each server, add that address, here with: gs_guc reload -D %s -c \"listen_addresses='%[1]s,%[2]s'\"", listen, f.self.Host, f.DataDir)
	}
	var listed, connected []string
	for _, p := range f.peers {
		if p != f.self {
			listed = append(listed, p.Host)
		}
	}
	for slot := range replconn.Slots() {
		value, err := replconn.Parse(settings[slot.String()])
		if err != nil {
			return fmt.Errorf("%s: %w", slot, err)
		}
		if c, ok := value.Channel(); ok {
			connected = append(connected, c.Remote.Host.String())
		}
	}
	slices.Sort(listed)
	slices.Sort(connected)
	if connected = slices.Compact(connected); !slices.Equal(listed, connected) {
		return fmt.Errorf("the server has replication channels to %v, but the other servers in %s are %v; "+
			"update that file, or for a separate replication network or a second site %s", connected, f.Adopt, listed, adoptByHand)
	}
	return nil
}

// keptParameters returns the values that the engine would otherwise replace with its lower defaults.
func keptParameters(settings conf.Settings) (lines []string) {
	const engineDefault = 16
	if strings.EqualFold(settings["wal_level"], "logical") {
		lines = append(lines, "wal_level: logical")
	}
	for _, name := range []string{"max_wal_senders", "max_replication_slots"} {
		if value, err := settings.Value(name); err == nil && value.Int() > engineDefault {
			lines = append(lines, fmt.Sprintf("%s: %d", name, value.Int()))
		}
	}
	return lines
}
