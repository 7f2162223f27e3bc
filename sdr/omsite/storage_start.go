// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// sharedStorage implements [procedures] for two clusters that each use shared storage, as with
// gs_ddr. A cluster's servers are started together in a run mode, and elect the primary or main
// standby among themselves. The WAL reaches the other cluster either through the storage array,
// whose console only operators can use, or over a replication connection.
type sharedStorage struct{ *Site }

func (sharedStorage) tool() gssdr.Tool { return gssdr.DDR }

func (sharedStorage) validate(sdr.Part) error { return nil }

// mayTakeOver returns nil, because a failover starts the servers itself.
func (sharedStorage) mayTakeOver(context.Context) error { return nil }

// mayRefuse returns an error if it is too late to reject a switchover, because the storage array's
// replication pair has already been changed.
func (s sharedStorage) mayRefuse(ctx context.Context) error {
	if changed, err := s.pairChanged(ctx); err != nil || changed {
		return cmp.Or(err, s.errPairChanged())
	}
	return nil
}

// The roles of the servers of a cluster on shared storage.
var (
	storagePrimary = roles{modePrimary, modeStandby} // read-only
	storageStandby = roles{modeMain, modeStandby}    // read-only
)

// settingsFor returns the parameters that a server needs in addition to its channels. The
// application name distinguishes the slots of main standbys from other slots.
func (s sharedStorage) settingsFor(n *Node, role sdr.Role) map[string]*string {
	kind := slotPrimary
	storage := string(s.c.Storage)
	off := "off"
	if role == sdr.RoleStandby {
		kind = slotStandby
	}
	name := kind + strings.TrimPrefix(n.Name, "dn_")
	all := map[string]*string{"ss_disaster_mode": &storage, "application_name": &name, "ha_module_debug": &off}
	if s.c.Storage == gssdr.Stream {
		// Otherwise commits would wait for the other site, even when that site has not copied the data
		// yet or has been lost.
		all[syncNames] = new(string)
	}
	return all
}

const syncNames = "synchronous_standby_names"

// The slot names of main standbys start with one of these prefixes, as with gs_ddr.
const (
	slotPrimary = "dn_master_"
	slotStandby = "dn_standby_"
)

// missingSettings returns the parameters and channels that a server lacks.
func (s sharedStorage) missingSettings(ctx context.Context, n *Node, role sdr.Role) (map[string]*string, error) {
	missing, err := s.missingChannels(ctx, n)
	if err != nil {
		return nil, err
	}
	text, err := s.configuration(ctx, n)
	if err != nil {
		return nil, err
	}
	for name, want := range s.settingsFor(n, role) {
		// Keep an application_name that already has a main standby prefix. These names do not change in
		// a switchover.
		if was := settingIn(text, name); !same(was, want) && (name != "application_name" || was == nil || !isMainSlot(*was)) {
			missing[name] = want
		}
	}
	return missing, nil
}

func isMainSlot(name string) bool {
	return strings.HasPrefix(name, slotPrimary) || strings.HasPrefix(name, slotStandby)
}

// settings returns the step that writes the missing settings.
func (s sharedStorage) settings(name string, other sdr.Site, role sdr.Role) plan.Step {
	why, async := "the servers connect to "+other.Name()+" with these settings", ""
	if s.c.Storage == gssdr.Stream {
		why, async = why+", and commits do not wait for the other site", " -c "+syncNames+"=''"
	}
	return plan.Step{Name: name, Why: why,
		Do: s.forEach(func(n *Node) string {
			return "gs_guc set -Z datanode -D " + plan.Quote(n.Dir) + " -c ss_disaster_mode=" + string(s.c.Storage) +
				" -c \"cross_cluster_replconninfo...='... remotehost=<each server of " + other.Name() + "> ...'\" -c application_name=... -c ha_module_debug=off" + async
		}, func(ctx context.Context, n *Node) error {
			missing, err := s.missingSettings(ctx, n, role)
			if err != nil {
				return err
			}
			return s.set(ctx, n, beforeRelation, missing)
		}),
		After: []plan.Check{check("each server has the settings", func(ctx context.Context) (string, error) {
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
				missing, err := s.missingSettings(ctx, n, role)
				if err == nil && len(missing) > 0 {
					return "settings are missing", nil
				}
				return "", err
			})
		})},
		Undo: []plan.Op{do("gs_guc set: restore the previous settings", func(ctx context.Context) error { return s.restoreSettings(ctx, beforeRelation) })},
	}
}

// admitMain returns the step that adds pg_hba.conf rules for the other site's main standby. A
// server trusts the peers in its own channels, but drops every connection from an address that
// pg_hba.conf does not mention. For clients other than main standbys, the rules require a password.
func (s sharedStorage) admitMain(other sdr.Site) plan.Step {
	return plan.Step{Name: "admission", Why: "a server closes connections from addresses that " + hbaFile + " does not list",
		Do: s.forEach(func(n *Node) string {
			return "add to " + path.Join(n.Dir, hbaFile) + ": host replication <operating system user> <each server of " + other.Name() + "> sha256"
		}, func(ctx context.Context, n *Node) error {
			return s.rules(ctx, n, func(p gssdr.Relation, h *conf.HBA, _, osUser string) error { return p.Admit(h, osUser) })
		}),
		After: []plan.Check{check("each server has the rules", func(ctx context.Context) (string, error) {
			_, r, err := s.pair(ctx)
			if err != nil {
				return "", err
			}
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
				text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
				if err == nil && linesFor(string(text), r.Peers, "replication", "sha256") < len(r.Peers) {
					return "rules are missing", nil
				}
				return "", err
			})
		})},
		Undo: s.forEach(func(n *Node) string { return "remove those rules from " + path.Join(n.Dir, hbaFile) }, s.withdrawMain),
	}
}

// withdrawMain removes the access that admitMain granted. It does nothing if the relation record
// names no other site.
func (s sharedStorage) withdrawMain(ctx context.Context, n *Node) error {
	if r, err := s.load(ctx); err != nil || len(r.Peers) == 0 {
		return err
	}
	return s.rules(ctx, n, func(p gssdr.Relation, h *conf.HBA, _, osUser string) error {
		p.Withdraw(h, osUser)
		return nil
	})
}

// admitsMain checks that withdrawMain has taken effect, and returns the reason if the check fails.
func (s sharedStorage) admitsMain(ctx context.Context, n *Node) (string, error) {
	if r, err := s.load(ctx); err != nil || len(r.Peers) == 0 {
		return "", err
	}
	p, _, err := s.pair(ctx)
	if err != nil {
		return "", err
	}
	name, err := s.must(ctx, n, nil, "id", "-un")
	if err != nil {
		return "", err
	}
	text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
	if err != nil {
		return "", err
	}
	h := conf.ParseHBA(hbaFile, string(text))
	had := len(h.Rules())
	p.Withdraw(h, strings.TrimSpace(name))
	if len(h.Rules()) < had {
		return hbaFile + " admits the other site", nil
	}
	return "", nil
}

// openForBuild allows gs_ctl on the other site to read this site during the copy.
func (s sharedStorage) openForBuild(other sdr.Site) plan.Step {
	open := func(p gssdr.Relation, h *conf.HBA, _, osUser string) error {
		ours := p.RewindRules(osUser)
		for _, rule := range ours {
			if err := h.SetBefore(rule, func(x conf.HBARule) bool {
				return !slices.ContainsFunc(ours, func(o conf.HBARule) bool { return o.String() == x.String() })
			}); err != nil {
				return err
			}
		}
		return nil
	}
	return plan.Step{Name: "rules", Why: "needed for the copy only: until the task ends, any user on the other site's machines can log in as the operating system user without a password",
		Do: s.forEach(func(n *Node) string {
			return "insert at the top of " + path.Join(n.Dir, hbaFile) + ": host all <operating system user> <each server of " + other.Name() + "> trust"
		}, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, open) }),
		After: []plan.Check{check("each server has the rules", func(ctx context.Context) (string, error) {
			_, r, err := s.pair(ctx)
			if err != nil {
				return "", err
			}
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
				text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
				if err == nil && linesFor(string(text), r.Peers, "all", "trust") < len(r.Peers) {
					return "rules are missing", nil
				}
				return "", err
			})
		})},
		Undo: s.forEach(func(n *Node) string { return "remove those rules from " + path.Join(n.Dir, hbaFile) },
			func(ctx context.Context, n *Node) error { return s.rules(ctx, n, endRewind) }),
	}
}

// linesFor counts the rules for the other site's servers with the given database and method.
func linesFor(text string, peers []netip.Addr, database, method string) (n int) {
	for _, rule := range conf.ParseHBA(hbaFile, text).Rules() {
		if rule.Method == method && slices.ContainsFunc(peers, func(a netip.Addr) bool {
			return rule.Address.Text == netip.PrefixFrom(a, a.BitLen()).String()
		}) && rule.Databases[0].Text == database {
			n++
		}
	}
	return n
}

// askAboutArray returns the steps that ask the operator to perform an action in the storage array's
// console. It returns no steps if the WAL is streamed. Once the replication pair has been changed,
// the task can no longer be undone; pairChanged enforces that.
func (s sharedStorage) askAboutArray(question string, changed bool) []plan.Step {
	if s.c.Storage != gssdr.Dorado {
		return nil
	}
	step := plan.Step{Name: arrayStep, Why: "this can be done and verified only in the storage array's console", Do: []plan.Op{plan.Ask{Question: question}}}
	if changed {
		step.Undo = []plan.Op{do("verify that the replication pair of the WAL volume has not been changed", func(context.Context) error {
			return fmt.Errorf("%w: %w", plan.ErrNoWayBack, s.errPairChanged())
		})}
	}
	return []plan.Step{step}
}

const arrayStep = "storage"

func (s sharedStorage) errPairChanged() error {
	return fmt.Errorf("%w: the replication pair of the WAL volume has been changed, so only %s can write WAL", sdr.ErrTaken, s.c.Name)
}

// pairChanged reports whether the operator confirmed changing the replication pair in the current
// task.
func (s sharedStorage) pairChanged(ctx context.Context) (bool, error) {
	if s.c.Storage != gssdr.Dorado {
		return false, nil
	}
	p, err := s.Progress().Load(ctx)
	return !p.Ended && p.Steps[s.c.Name+": "+arrayStep].State != "", err
}

// offer returns the steps that let the other cluster copy this cluster's data and replicate from
// it.
func (s sharedStorage) offer(other sdr.Site) []plan.Step {
	return []plan.Step{
		s.recordRelation(other, sdr.RolePrimary),
		s.settings("settings", other, sdr.RolePrimary),
		{Name: "run mode", Why: "requires a restart of all servers, during which writes are blocked",
			Do: []plan.Op{do(s.restartCommands(runPrimary)+"; skipped if the servers already run in that mode", func(ctx context.Context) error {
				if why, err := s.runsWith(ctx, string(s.c.Storage)); err == nil && why == "" && s.c.HasCM {
					if why, err = s.isMode(ctx, runPrimary); err == nil && why == "" {
						return s.setMode(ctx, runPrimary)
					}
				}
				return s.restartAs(ctx, runPrimary)
			})},
			After: []plan.Check{
				s.hasMode(runPrimary),
				check("all servers run with ss_disaster_mode="+string(s.c.Storage),
					func(ctx context.Context) (string, error) { return s.runsWith(ctx, string(s.c.Storage)) }),
				check("one server is the primary, and the other servers are its standbys",
					func(ctx context.Context) (string, error) { return s.areAll(ctx, storagePrimary) }),
			},
			Undo: []plan.Op{do("gs_guc set: restore the previous settings; "+s.restartCommands(runAlone),
				func(ctx context.Context) error { return s.restoreStandalone(ctx) })},
		},
		s.admitMain(other),
		s.openForBuild(other),
	}
}

// restartAs restarts all servers in another run mode.
func (s sharedStorage) restartAs(ctx context.Context, m runMode) error {
	if err := s.stop(ctx, stopFast); err != nil {
		return err
	}
	if err := s.setMode(ctx, m); err != nil {
		return err
	}
	return s.start(ctx, m)
}

// restoreStandalone restores the cluster to its state before disaster recovery was set up.
func (s sharedStorage) restoreStandalone(ctx context.Context) error {
	if err := s.stop(ctx, stopFast); err != nil {
		return err
	}
	if err := s.restoreSettings(ctx, beforeRelation); err != nil {
		return err
	}
	if err := s.setMode(ctx, runAlone); err != nil {
		return err
	}
	if err := s.start(ctx, runAlone); err != nil {
		return err
	}
	return s.until(ctx, func(ctx context.Context) (string, error) { return s.areAll(ctx, storagePrimary) })
}

// runsWith names the running servers whose ss_disaster_mode differs from the configured one.
func (s sharedStorage) runsWith(ctx context.Context, storage string) (string, error) {
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		has, err := s.queryValue(ctx, n, "select 'gk', setting from pg_settings where name = 'ss_disaster_mode';")
		if err == nil && has != storage {
			return "the server is running with " + has, nil
		}
		return "", err
	})
}

// join makes this cluster a copy of the other. This cluster must already be fully set up, and its
// data is replaced.
func (s sharedStorage) join(other sdr.Site) []plan.Step {
	steps := []plan.Step{
		s.recordRelation(other, sdr.RoleStandby),
		s.settings("settings", other, sdr.RoleStandby),
		s.admitMain(other), // needed after a later switchover
		{Name: "stop", Why: "from this point, this site accepts no writes",
			Do: []plan.Op{do(s.stopCommands(), func(ctx context.Context) error {
				if why, err := s.allDownOrMain(ctx); err == nil && why == "" {
					return nil
				}
				return s.stop(ctx, stopFast)
			})},
			After: []plan.Check{check("no server is running", s.allDownOrMain)},
			Undo: []plan.Op{do("start all servers as before, unless their data was replaced with that of "+other.Name(), func(ctx context.Context) error {
				r, err := s.load(ctx)
				if err == nil && r.Copied {
					err = fmt.Errorf("%w: the servers of %s stay stopped", errCopied, s.c.Name)
				}
				if err != nil {
					return err
				}
				return s.restoreStandalone(ctx)
			})},
		},
		{Name: "copy", Why: "replaces the data of all servers, which cannot be undone",
			Do: []plan.Op{plan.Call{
				What: "on the leading node: env DSS_MAINTAIN=TRUE dssserver, gs_ctl build -b cross_cluster_full -q -D <its directory>, dsscmd stopdss",
				Do:   s.copyAll,
			}},
			After: []plan.Check{check("a complete copy is recorded, or the main standby is already connected", func(ctx context.Context) (string, error) {
				r, err := s.load(ctx)
				if err != nil || r.CopyComplete {
					return "", err
				}
				return s.mainStreams(ctx)
			})},
		},
		s.settings("settings of the copy", other, sdr.RoleStandby),
		{Name: "run mode", Do: []plan.Op{do(s.modeCommands(runStandby), func(ctx context.Context) error { return s.setMode(ctx, runStandby) })},
			After: []plan.Check{s.hasMode(runStandby)}},
	}
	steps = append(steps, s.askAboutArray(fmt.Sprintf("In the storage array's console: is the secondary resource (the WAL volume of %s) protected (read-only), and is the synchronous replication pair in state Normal?", s.c.Name), false)...)
	return append(steps, s.startAsStandby(other))
}

// allDownOrMain is like allDown, but also passes if the servers already follow the other site.
func (s sharedStorage) allDownOrMain(ctx context.Context) (string, error) {
	why, err := s.allDown(ctx)
	if err != nil || why == "" {
		return why, err
	}
	if other, err := s.mainStreams(ctx); err != nil || other != "" {
		return why, err
	}
	return "", nil
}

// copyAll replaces the data on the shared storage with a full copy from the other site. The build
// runs on a single node.
func (s sharedStorage) copyAll(ctx context.Context, report func(plan.Advance)) error {
	n, err := s.first(ctx)
	if err != nil {
		return err
	}
	if err := s.updateRecord(ctx, func(r *record) error { r.Copied = true; return nil }); err != nil {
		return err
	}
	if err := s.maintainStorage(ctx, n); err != nil {
		return err
	}
	if err := s.build(ctx, n, report, "gs_ctl", "build", "-D", n.Dir, "-b", "cross_cluster_full", "-q"); err != nil {
		return err
	}
	if err := s.endMaintenance(ctx, n); err != nil {
		return err
	}
	return s.updateRecord(ctx, func(r *record) error { r.CopyComplete = true; return nil })
}

// startAsStandby returns the step that starts the servers as the standby of the other site.
func (s sharedStorage) startAsStandby(other sdr.Site) plan.Step {
	return plan.Step{Name: "standbys",
		Before: []plan.Check{s.condition(other.Name()+" accepts writes", func(ctx context.Context) (string, error) {
			st, err := other.Look(ctx)
			if err == nil && !st.Writable {
				return fmt.Sprintf("its role is %s", st.Role), nil
			}
			return "", err
		})},
		Do: []plan.Op{do(s.startCommands(runStandby)+"; restart them if the main standby is streaming but rejects logins", func(ctx context.Context) error {
			if err := s.start(ctx, runStandby); err != nil {
				return err
			}
			return s.awaitLogins(ctx, runStandby)
		})},
		After: []plan.Check{
			check("one server is Main Standby and connected to the primary of "+other.Name(), s.mainStreams),
			check("the others are its standbys", func(ctx context.Context) (string, error) { return s.areAll(ctx, storageStandby) }),
		},
		Undo: []plan.Op{do(s.stopCommands(), func(ctx context.Context) error { return s.stop(ctx, stopImmediate) })},
	}
}

// settle reverts the temporary changes of a task.
func (s sharedStorage) settle() []plan.Step {
	return []plan.Step{{Name: "settle", Why: "reverts the temporary changes of the task",
		Do: []plan.Op{do("remove the rules for builds from "+hbaFile, func(ctx context.Context) error {
			r, err := s.load(ctx)
			if err != nil {
				return err
			}
			if len(r.Peers) > 0 {
				err = s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, endRewind) })
			}
			return errors.Join(err, s.removeToolSteps(ctx))
		})},
		After: []plan.Check{check("no rule for builds remains", func(ctx context.Context) (string, error) {
			r, err := s.load(ctx)
			if err != nil {
				return "", err
			}
			return s.remainingBuildRules(ctx, r)
		})},
	}}
}
