// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// A cluster managed by CM is stopped and started as a whole. CM reads the cluster's role from three
// places: backup_open in its store, which governs elections; backup_open in cm_server.conf; and
// agent_backup_open in cm_agent.conf, which determines the mode in which servers start. The store
// can be written only while CM is running, and is read when CM starts.

// backupMode returns the value for backup_open and agent_backup_open.
func backupMode(as roles) string {
	if as == asStandby {
		return "2"
	}
	return "0"
}

// cmCommands describes, for the printed plan, what halt and startAs do under CM.
func cmCommands(as roles) string {
	return "cm_ctl ddb --put /<user>/CMServer/backup_open " + backupMode(as) + "; cm_ctl stop -m i; gs_guc set backup_open=" + backupMode(as) +
		" for cmserver and agent_backup_open=" + backupMode(as) + " for cmagent, -N all -I all"
}

// setStoreMode writes backup_open to CM's store, and records the value that CM has read or will
// read.
func (s streaming) setStoreMode(ctx context.Context, value string) error {
	name, err := s.mustAny(ctx, "id", "-un")
	if err != nil {
		return err
	}
	text, err := s.cm(ctx, "ddb", "--put", path.Join("/", strings.TrimSpace(name), "CMServer", "backup_open"), value)
	if err == nil && !strings.Contains(text, "command success") {
		err = fmt.Errorf("%s: cm_ctl ddb --put: %s", s.c.Name, causeLine(text))
	}
	if err != nil {
		return err
	}
	return s.updateRecord(ctx, func(r *record) error { r.Store = value; return nil })
}

// halt stops all servers. With CM it also sets the role in which CM will restart them.
func (s streaming) halt(ctx context.Context, next roles) error {
	if !s.c.HasCM {
		return s.onEach(ctx, s.stopNow)
	}
	if err := s.stopManaged(ctx, next); err != nil {
		return err
	}
	return s.setFileMode(ctx, next)
}

// stopManaged stops CM and the servers. If possible, it first updates CM's store.
func (s streaming) stopManaged(ctx context.Context, next roles) error {
	up, err := s.isManaged(ctx)
	if err != nil {
		return err
	}
	if up {
		if err := s.setStoreMode(ctx, backupMode(next)); err != nil {
			return err
		}
	}
	if err := s.stopCM(ctx, stopImmediate, up); err != nil {
		return err
	}
	return s.onEach(ctx, s.stopNow) // also stop the servers that gs_ctl started outside CM
}

// setFileMode writes backup_open and agent_backup_open on all nodes.
func (s streaming) setFileMode(ctx context.Context, next roles) error {
	missed := s.skipsAnyNode(ctx)
	for _, x := range [][2]string{{"cmserver", "backup_open"}, {"cmagent", "agent_backup_open"}} {
		if err := s.setCMParameter(ctx, x[0], x[1]+"="+backupMode(next)); err != nil {
			return err
		}
	}
	mode := backupMode(next)
	if missed || s.skipsAnyNode(ctx) {
		mode = "" // the next task must write the files again
	}
	return s.updateRecord(ctx, func(r *record) error { r.Mode = mode; return nil })
}

// setCMParameter writes a setting to the files of CM's servers or agents. "gs_guc -N all" retries an
// unreachable machine for minutes and then fails, so a failover writes each remaining node's own file.
func (s streaming) setCMParameter(ctx context.Context, kind, setting string) error {
	if !s.skipsAnyNode(ctx) {
		text, err := s.mustAny(ctx, "gs_guc", "set", "-Z", kind, "-N", "all", "-I", "all", "-c", setting)
		if err == nil && strings.Contains(text, "Failure to perform") {
			err = fmt.Errorf("%s: gs_guc set -Z %s: %s", s.c.Name, kind, causeLine(text))
		}
		return err
	}
	return s.onEach(ctx, func(ctx context.Context, n *Node) error {
		// gs_guc looks up the directory if it gets this literal name.
		r, err := s.runWithin(ctx, toolTimeout, n, "gs_guc", "set", "-Z", kind, "-D", "cm_instance_data_path", "-c", setting)
		hasNoServer := strings.Contains(string(r.Stdout)+string(r.Stderr), "cm_server.conf does not exist")
		if err == nil && r.Exit != 0 && !hasNoServer {
			err = exitError(n, "gs_guc", r)
		}
		return err
	})
}

// startsAs returns checks that CM, if present, will next start the servers in the given roles. It
// is not enough to check that the servers are stopped.
func (s streaming) startsAs(as roles) []plan.Check {
	if !s.c.HasCM {
		return nil
	}
	return []plan.Check{check("CM has backup_open="+backupMode(as), func(ctx context.Context) (string, error) { return s.hasBackupMode(ctx, as) })}
}

// startsAsOnReachable is the postcondition for stopping a site that is being fenced. If a node is
// unreachable, the check verifies only that CM is stopped on the other nodes.
func (s streaming) startsAsOnReachable(as roles) []plan.Check {
	if !s.c.HasCM {
		return nil
	}
	return []plan.Check{check("CM has backup_open="+backupMode(as), func(ctx context.Context) (string, error) {
		why, err := s.hasBackupMode(ctx, as)
		if err != nil || why == "" || !s.skipsAnyNode(ctx) {
			return why, err
		}
		if stopped, err := s.hasStopFiles(ctx); err != nil || !stopped {
			return "CM is not stopped", err
		}
		return "", nil
	})}
}

func (s streaming) hasBackupMode(ctx context.Context, as roles) (string, error) {
	r, err := s.load(ctx)
	if err == nil && r.Mode != backupMode(as) {
		return "CM has a different backup mode", nil
	}
	return "", err
}

// startManaged starts the cluster through CM. If CM's store could not be updated earlier, it is
// updated now and CM is restarted.
func (s streaming) startManaged(ctx context.Context, as roles) error {
	for {
		r, err := s.load(ctx)
		if err != nil {
			return err
		}
		// If CM has to be restarted, do not wait for a primary that clients would lose again.
		isFinal := r.Store == backupMode(as)
		if err := s.startCM(ctx, isFinal); err != nil || isFinal {
			return err
		}
		if err := s.halt(ctx, as); err != nil {
			return err
		}
	}
}

// handOverToCM returns the step in which CM takes control of the servers that gs_ctl started.
func (s streaming) handOverToCM() plan.Step {
	return plan.Step{Name: "cluster manager", Do: []plan.Op{do("cm_ctl start", func(ctx context.Context) error { return s.startManaged(ctx, asStandby) })},
		After: []plan.Check{
			check("CM runs", func(ctx context.Context) (string, error) {
				up, err := s.isManaged(ctx)
				return map[bool]string{false: "CM is not running"}[up], err
			}),
			check("one server is Main Standby, and the others follow it", func(ctx context.Context) (string, error) { return s.areAll(ctx, asStandby) }),
		}}
}

// dropVirtualIPs removes CM's virtual IP addresses from a server's listen_addresses. CM adds them on
// the primary, and they remain if its machine fails. gs_ctl then cannot start the server.
func (s streaming) dropVirtualIPs(ctx context.Context, n *Node) error {
	if !s.c.HasCM {
		return nil
	}
	text, err := s.configuration(ctx, n)
	listens := settingIn(text, "listen_addresses")
	if err != nil || listens == nil {
		return err
	}
	r, err := s.shell(ctx, n, nil, scripts.ReadResources)
	if err != nil || len(r.Stdout) == 0 {
		return err
	}
	virtual, err := virtualIPs(r.Stdout)
	if err != nil {
		return fmt.Errorf("%s: cm_resource.json: %w", n.Name, err)
	}
	addresses := slices.DeleteFunc(strings.Split(*listens, ","), func(a string) bool { return slices.Contains(virtual, strings.TrimSpace(a)) })
	kept := strings.Join(addresses, ",")
	return s.set(ctx, n, nil, map[string]*string{"listen_addresses": &kept})
}

// virtualIPs returns the virtual IP addresses in CM's resource file. Like CM, it accepts a byte order
// mark, and ignores any text after the JSON object.
func virtualIPs(raw []byte) (addresses []string, err error) {
	text, err := plaintext.Decode(raw)
	if err != nil || strings.TrimSpace(text) == "" {
		return nil, err
	}
	var file struct {
		Resources []struct {
			FloatIP string `json:"float_ip"`
		} `json:"resources"`
	}
	if err := json.NewDecoder(strings.NewReader(text)).Decode(&file); err != nil {
		return nil, err
	}
	for _, x := range file.Resources {
		if x.FloatIP != "" {
			addresses = append(addresses, x.FloatIP)
		}
	}
	return addresses, nil
}
