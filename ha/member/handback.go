// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// A cluster is handed back one member at a time, and the primary is last. HandBack creates a marker
// file in the run directory. Once the marker exists, the running manager and any later one only
// observe the server. The manager confirms the hand-back in the store. Once every standby has
// confirmed, no manager can promote a server, so the primary's server is safe without a lease or a
// watchdog.

// handBackMarker returns the path of the marker file. For Patroni, the file lists the replication
// slots that its standbys need on this server. For CM, it holds the number of synchronous standbys,
// followed by their names.
func (c *Config) handBackMarker() string {
	return filepath.Join(c.runDir(), "handed-back")
}

func (c *Config) readHandBackMarker() (words []string, found bool, err error) {
	text, err := readFile(c.handBackMarker(), maxFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	return strings.Fields(string(text)), err == nil, err
}

// handBackKey returns the key of a member's confirmation. The value identifies the last run of the
// member's manager, so the confirmation lapses if the member rejoins the cluster.
func (c *Config) handBackKey(name ha.MemberID) string {
	return c.Cluster + "/handed-back/" + string(name)
}

// HandBackPlan describes what [HandBack] would do to one member.
type HandBackPlan struct {
	Steps   []string `json:"steps,omitempty"`
	Refused string   `json:"refused,omitempty"` // why the member cannot be handed back now

	marker    []string // for the marker file
	confirmed bool     // the member's manager no longer controls the server
	last      bool     // no other member remains, so the cluster's records can be deleted
}

// PlanHandBack reads the cluster's state and returns the plan of [HandBack]. It changes nothing.
func PlanHandBack(ctx context.Context, c *Config, store dcs.Store) (HandBackPlan, error) {
	_, marked, markerErr := c.readHandBackMarker()
	cluster, clusterErr := loadCluster(ctx, store, c.Cluster)
	confirmations, err := store.Load(ctx, c.handBackKey(""))
	if err = cmp.Or(markerErr, clusterErr, err); err != nil {
		return HandBackPlan{}, fmt.Errorf("member: cannot plan the hand-back of %s: %w", c.Name, err)
	}
	return c.planHandBack(cluster, confirmations, marked), nil
}

func (c *Config) planHandBack(cluster *ha.Cluster, confirmations dcs.Snapshot, marked bool) HandBackPlan {
	me := cluster.Member(c.Name)
	p := HandBackPlan{confirmed: marked && me == nil}
	var remaining []string
	for i := range cluster.Members {
		m := &cluster.Members[i]
		entry, found := confirmations.Get(c.handBackKey(m.Name))
		confirmed := found && string(entry.Value) == m.Status.Instance && !m.Alive()
		if m == me {
			p.confirmed = confirmed
			continue
		}
		if !confirmed {
			remaining = append(remaining, string(m.Name))
		}
	}
	to := c.product().handBack
	p.marker = to.words(c.Name, cluster)
	p.last = me != nil && len(remaining) == 0
	switch {
	case marked: // an earlier call has passed the checks
	case to.refusal(cluster) != "":
		p.Refused = to.refusal(cluster)
	case cluster.Shadowed():
		p.Refused = "the cluster is in shadow mode, so there is nothing to hand back; stop the managers"
	case me == nil || !me.Alive():
		p.Refused = fmt.Sprintf("the manager of %s is not running; start it first", c.Name)
	case !cluster.Paused() || cluster.Pause.Until != 0:
		p.Refused = "the cluster must be paused without a time limit"
	case cluster.Reign.Holder == c.Name && !p.last:
		p.Refused = fmt.Sprintf("%s is the primary, which is handed back last; first run the command on %s", c.Name, strings.Join(remaining, ", "))
	case cluster.Reign.Holder != c.Name && !me.Status.Streaming:
		p.Refused = fmt.Sprintf("%s is not streaming", c.Name)
	}
	if p.Refused != "" {
		return p
	}
	p.Steps = c.handBackSteps(p.last)
	return p
}

func (c *Config) handBackSteps(last bool) []string {
	steps := []string{fmt.Sprintf("the manager of %s gives up control of its server, which keeps running; from then on the manager only answers health checks",
		c.Name)}
	steps = append(steps, c.product().handBack.steps(last)...)
	if last {
		steps = append(steps, fmt.Sprintf("the records of %s, including its settings and history, are deleted from gausskit's store", c.Cluster))
	}
	return steps
}

func stepsForPatroni(last bool) []string {
	steps := []string{"the manager's settings move into postgresql.conf, where Patroni replaces them"}
	if last {
		steps = append(steps, "the primary gets a replication slot for each standby, with the name that Patroni uses")
	}
	return steps
}

// slotsForPatroni returns the names of the other members' replication slots.
func slotsForPatroni(me ha.MemberID, cluster *ha.Cluster) []string {
	var slots []string
	for i := range cluster.Members {
		if name := cluster.Members[i].Name; name != me {
			slots = append(slots, strings.NewReplacer("-", "_", ".", "_").Replace(string(name)))
		}
	}
	return slots
}

// HandBack makes the manager on this host give up its running server, so that Patroni (PostgreSQL)
// or CM (openGauss) can control it. The cluster must be paused. Call HandBack on each standby's host, and then on
// the primary's, where it also deletes the cluster's records. See docs/deploy/migrate.md.
//
// A refusal matches [ha.ErrRefused] and changes nothing. After any other error the manager may
// still give up the server; call HandBack again.
func HandBack(ctx context.Context, c *Config, store dcs.Store) error {
	p, err := PlanHandBack(ctx, c, store)
	if err != nil {
		return err
	}
	failed := func(err error) error { return fmt.Errorf("member: cannot hand back %s: %w", c.Name, err) }
	if p.Refused != "" {
		return failed(fmt.Errorf("%w: %s", ha.ErrRefused, p.Refused))
	}
	runDir, err := os.Stat(filepath.Dir(c.handBackMarker()))
	if err == nil {
		err = atomicfile.Write(c.handBackMarker(), []byte(strings.Join(p.marker, "\n")+"\n"), 0o600, atomicfile.OwnerOf(runDir))
	}
	if err != nil {
		return failed(err)
	}
	const interval = 100 * time.Millisecond
	for {
		switch p, err = PlanHandBack(ctx, c, store); {
		case err != nil:
		case !p.confirmed:
			err = errors.New("the manager has not released the server yet; read the manager's log, and repeat the hand-back")
		case p.last:
			err = ha.NewAdmin(store, c.Cluster, string(c.Name)).Forget(ctx, c.Cluster)
		}
		if err == nil {
			return nil
		}
		if !wait.For(ctx, interval) {
			return failed(fmt.Errorf("%v: %w", err, context.Cause(ctx)))
		}
	}
}
