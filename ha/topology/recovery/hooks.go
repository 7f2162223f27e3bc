// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/host/command"
)

// DefaultHookTimeout applies to a [Hook] without a timeout.
const DefaultHookTimeout = 30 * time.Second

// Hook is an external program. It runs without a shell, and receives the details of the operation
// in environment variables.
type Hook struct {
	// Run is the absolute path of the program, followed by its arguments.
	Run []string `json:"run"`
	// Timeout is the time after which the program and its child processes are killed. Default 30s.
	Timeout time.Duration `json:"timeout,omitempty"`
}

// Hooks lists the programs to run at each point of an operation. The programs of a list run in
// order. A resumed operation may run a program again.
type Hooks struct {
	// Detection runs when a primary or an intermediate replica is found dead, even if recovery is off.
	Detection []Hook `json:"detection,omitempty"`
	// BeforeFailover runs before a failover. A nonzero exit status cancels the failover.
	BeforeFailover []Hook `json:"beforeFailover,omitempty"`
	// BeforeSwitchover runs before a switchover. A nonzero exit status cancels the switchover.
	BeforeSwitchover []Hook `json:"beforeSwitchover,omitempty"`
	// Fence must cut the old primary off from all clients, for example by powering off its host.
	// Exit status 0 confirms that the old primary is fenced.
	Fence []Hook `json:"fence,omitempty"`
	// AfterFailover runs after a failover, once the new primary accepts writes.
	AfterFailover []Hook `json:"afterFailover,omitempty"`
	// AfterSwitchover runs after a switchover, once the new primary accepts writes.
	AfterSwitchover []Hook `json:"afterSwitchover,omitempty"`
	// AfterRepair runs after replicas were reattached.
	AfterRepair []Hook `json:"afterRepair,omitempty"`
	// AfterRecovery runs once the afterFailover or afterRepair hooks have run.
	AfterRecovery []Hook `json:"afterRecovery,omitempty"`
	// AfterFailure runs after a failover or a switchover has failed.
	AfterFailure []Hook `json:"afterFailure,omitempty"`
}

// Moment is a point in an operation at which hooks run. Its value is the configuration key of the
// corresponding list in [Hooks].
type Moment string

// The points at which hooks can run.
const (
	Detection        Moment = "detection"
	BeforeFailover   Moment = "beforeFailover"
	BeforeSwitchover Moment = "beforeSwitchover"
	FenceHost        Moment = "fence"
	AfterFailover    Moment = "afterFailover"
	AfterSwitchover  Moment = "afterSwitchover"
	AfterRepair      Moment = "afterRepair"
	AfterRecovery    Moment = "afterRecovery"
	AfterFailure     Moment = "afterFailure"
)

func (m Moment) vetoes() bool { return m == BeforeFailover || m == BeforeSwitchover || m == FenceHost }

// ByMoment returns the non-empty lists of hooks, keyed by the moment at which they run.
func (h *Hooks) ByMoment() map[Moment][]Hook {
	all := map[Moment][]Hook{
		Detection: h.Detection, BeforeFailover: h.BeforeFailover, BeforeSwitchover: h.BeforeSwitchover, FenceHost: h.Fence,
		AfterFailover: h.AfterFailover, AfterSwitchover: h.AfterSwitchover, AfterRepair: h.AfterRepair,
		AfterRecovery: h.AfterRecovery, AfterFailure: h.AfterFailure,
	}
	for moment, list := range all {
		if len(list) == 0 {
			delete(all, moment)
		}
	}
	return all
}

// Run runs the hooks for the given moment, with environment variables that describe the job. If a
// program fails, the remaining ones still run, unless these hooks can cancel the operation.
func (h *Hooks) Run(ctx context.Context, moment Moment, j *Job) error {
	var errs []error
	for _, hook := range h.ByMoment()[moment] {
		if err := hook.run(ctx, j.environment(moment)); err != nil {
			errs = append(errs, err)
			if moment.vetoes() {
				break
			}
		}
	}
	return errors.Join(errs...)
}

func (h Hook) run(ctx context.Context, env []string) error {
	if len(h.Run) == 0 {
		return errors.New("no program is configured for a hook")
	}
	timeout := cmp.Or(h.Timeout, DefaultHookTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	for _, name := range []string{"PATH", "HOME", "LANG", "TZ"} { // the other variables may hold passwords
		if value := os.Getenv(name); value != "" {
			env = append(env, name+"="+value)
		}
	}
	out, err := command.Cmd{Path: filepath.Clean(h.Run[0]), Args: h.Run[1:], Env: env}.Run(ctx)
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if lines := bytes.Split(bytes.TrimSpace(out.Stderr), []byte("\n")); len(lines[0]) > 0 {
		err = fmt.Errorf("%w: %.300s", err, lines[len(lines)-1])
	}
	return fmt.Errorf("%s: %w", h.Run[0], err)
}

// unsafeInName matches characters that must not appear in the host and cluster names passed to
// hooks. Addresses reported by servers are untrusted, and scripts often expand variables without
// quotes.
var unsafeInName = regexp.MustCompile(`[^\pL\pN_.:,@%/\[\]-]`) // read-only

func (c *Cluster) labels(address string) topology.Labels {
	return cmp.Or(c.Snapshot.Member(address), &topology.Member{}).Labels
}

// environment returns the environment variables for a hook. Variables that Orchestrator also sets
// have the same names as in Orchestrator.
func (j *Job) environment(moment Moment) []string {
	c, r := &j.Before, j.Plan.Request
	failed := cmp.Or(r.Member, j.Plan.Primary)
	replicas := c.Snapshot.Children(failed)
	lost := slices.DeleteFunc(slices.Clone(replicas), func(m *topology.Member) bool {
		return m.Up() && !slices.Contains(j.State.Detached, m.Address)
	})
	commands := map[Operation]string{Switchover: "graceful-master-takeover"}
	if r.Force {
		commands[Failover] = "force-master-failover"
	}
	instance, failure := "intermediate-master", cmp.Or(j.Problem.Orchestrator, "DeadIntermediateMaster")
	if failed == j.Plan.Primary {
		instance, failure = "master", cmp.Or(j.Problem.Orchestrator, "DeadMaster")
	}
	succeeded := !moment.vetoes() && moment != Detection && moment != AfterFailure
	var env []string
	set := func(name, value string) { env = append(env, name+"="+unsafeInName.ReplaceAllString(value, "_")) }
	setAddress := func(prefix, address string) {
		host, port, _ := net.SplitHostPort(address) // members have valid addresses
		set(prefix+"_HOST", host)
		set(prefix+"_PORT", port)
	}
	hostname, _ := os.Hostname() // empty if unknown
	setAddress("ORC_FAILED", failed)
	set("ORC_FAILURE_TYPE", failure)
	set("ORC_INSTANCE_TYPE", instance)
	set("ORC_IS_MASTER", strconv.FormatBool(instance == "master"))
	set("ORC_IS_CO_MASTER", "false")
	set("ORC_COMMAND", commands[r.Operation])
	set("ORC_FAILURE_CLUSTER", j.Plan.Primary)
	set("ORC_FAILURE_CLUSTER_ALIAS", cmp.Or(j.Alias, j.Cluster))
	set("ORC_FAILURE_CLUSTER_DOMAIN", c.labels(j.Plan.Primary).ClusterDomain)
	set("ORC_COUNT_REPLICAS", strconv.Itoa(len(replicas)))
	set("ORC_IS_DOWNTIMED", strconv.FormatBool(c.Traits[failed].Downtime))
	set("ORC_AUTO_MASTER_RECOVERY", strconv.FormatBool(c.Policy.Automatic))
	set("ORC_AUTO_INTERMEDIATE_MASTER_RECOVERY", strconv.FormatBool(c.Policy.Automatic))
	set("ORC_ORCHESTRATOR_HOST", hostname)
	set("ORC_IS_SUCCESSFUL", strconv.FormatBool(succeeded))
	set("ORC_RECOVERY_UID", j.ID)
	for name, members := range map[string][]*topology.Member{"ORC_REPLICA_HOSTS": replicas, "ORC_LOST_REPLICAS": lost} {
		var joined []byte
		for _, m := range members {
			joined = append(append(joined, ','), m.Address...)
		}
		set(name, string(bytes.TrimPrefix(joined, []byte(","))))
	}
	if succeeded || moment == BeforeSwitchover {
		setAddress("ORC_SUCCESSOR", j.Plan.Target)
		set("ORC_SUCCESSOR_ALIAS", c.labels(j.Plan.Target).Alias)
		set("ORC_SUCCESSOR_BINLOG_COORDINATES", j.Cursor.Found.Coordinates)
	}
	set("GAUSSKIT_HOOK", string(moment))
	set("GAUSSKIT_CLUSTER", j.Cluster)
	set("GAUSSKIT_OPERATION", string(r.Operation))
	set("GAUSSKIT_NO_LOSS", strconv.FormatBool(succeeded && j.Plan.NoLoss))
	return append(env, "ORC_FAILURE_DESCRIPTION="+j.Problem.Evidence, "GAUSSKIT_REASON="+r.Reason, "GAUSSKIT_ERROR="+j.Error)
}
