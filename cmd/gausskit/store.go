// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// storeCommands is "gausskit store", and the step of "gausskit remove" that changes the embedded store.
type storeCommands struct {
	*program

	check bool // of status

	// The flags of recover.
	order    orderFlags
	on, from string
	force    bool
}

// command groups the commands for the embedded store. They talk to the nodes' control
// ports, so they work without a majority.
func (p *storeCommands) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "store",
		Short: "Inspect, back up and recover the embedded store",
		Args:  noArguments,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(p.storeStatusCommand(), p.storeSnapshotCommand(), p.storeRecoverCommand())
	return cmd
}

// withNodes runs f with a client of the embedded store that the member file describes.
func (p *storeCommands) withNodes(cmd *cobra.Command, f func(context.Context, *control.Client, *control.Report) error) error {
	if err := p.find(cmd); err != nil {
		return err
	}
	if p.embedded == nil {
		return usage(errors.New("this command works only with the embedded store: pass -c with the configuration file of a member that uses it; for an external etcd, use etcdctl"))
	}
	cfg, err := p.embedded.EmbeddedConfig()
	if err != nil {
		return usage(err)
	}
	client, err := control.NewClient(cfg)
	if err != nil {
		return usage(err)
	}
	defer client.Close()
	report := client.Inspect(cmd.Context())
	if err = f(cmd.Context(), client, &report); errors.Is(err, control.ErrRefused) {
		return &codedError{exitRefused, err}
	}
	return err
}

func refusedf(format string, args ...any) error {
	return &codedError{exitRefused, fmt.Errorf(format, args...)}
}

func (p *storeCommands) storeStatusCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the nodes of the embedded store, their roles and their sizes",
		Args:  noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return p.withNodes(cmd, func(ctx context.Context, _ *control.Client, r *control.Report) error {
				if p.options.output != outputJSON {
					p.writeStore(r)
					p.writeAdvice(p.out, embeddedAdvice(ctx, p.embedded, r))
				} else if err := p.writeJSON(r); err != nil {
					return err
				}
				if p.check && len(r.Problems) > 0 {
					return &codedError{exitFound, errors.New("the store is not healthy")}
				}
				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&p.check, "check", false, "exit with code 7 unless all nodes of the store are healthy")
	return cmd
}

func (p *storeCommands) writeStore(r *control.Report) {
	fmt.Fprintf(p.out, "store of %s: ", p.paint(bold, p.embedded.Cluster))
	switch {
	case r.Leader != "":
		fmt.Fprintf(p.out, "%d of %d voters healthy, %d more can fail\n", r.Healthy, r.Voters, max(0, r.Healthy-r.Voters/2-1))
	case r.Healthy > r.Voters/2:
		fmt.Fprintln(p.out, p.paint(red, "its leader is unreachable from this host"))
	default:
		fmt.Fprintln(p.out, p.paint(red, "no leader"))
	}
	t := table{head: []string{"NODE", "ADDRESS", "ROLE", "ID", "REVISION", "SIZE", "SNAPSHOT", "PROBLEM"}, spare: []string{"SNAPSHOT", "ID", "SIZE"}}
	for _, n := range r.Nodes {
		role := cell{string(n.Role), green}
		id := n.ID
		revision := ""
		size := ""
		snapshot := ""
		if !n.Healthy {
			role.style = red
		}
		if m := r.Member(n.Name); m != nil {
			id = cmp.Or(id, m.ID)
		} else if len(r.Members) > 0 && n.Role == control.RoleUnreachable {
			role, n.Problem = cell{"not a member", faint}, ""
		}
		if n.Revision > 0 {
			revision, size = strconv.FormatInt(n.Revision, 10), ha.Bytes(n.Size).String()
		}
		if !n.LastSnapshot.IsZero() {
			snapshot = n.LastSnapshot.Local().Format("Jan 2 15:04")
		}
		t.add(cell{text: n.Name}, cell{text: n.ClientAddress()}, role, cell{text: id},
			cell{text: revision}, cell{text: size}, cell{text: snapshot}, cell{text: n.Problem})
	}
	t.write(p.program, p.out)
	for _, problem := range r.Problems {
		p.wrapped(p.out, "! ", plain(problem), yellow)
	}
}

func (p *storeCommands) storeSnapshotCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "snapshot FILE",
		Short:   "Save a snapshot of the embedded store to a new file",
		Long:    "Save a snapshot of the embedded store to a new file, in etcd's format. It is taken from the leader or, if there is\nnone, from the node with the newest data.",
		Example: "  gausskit store snapshot /backup/orders-store.db",
		Args:    count(1, 1, "one file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return p.withNodes(cmd, func(ctx context.Context, client *control.Client, r *control.Report) error {
				if _, err := os.Lstat(args[0]); err == nil {
					return refusedf("%s already exists", args[0])
				}
				from := r.Newest()
				if from == nil {
					return &codedError{exitStore, errors.New("no reachable node has the store's data")}
				}
				ctx, cancel := context.WithTimeout(ctx, time.Minute)
				defer cancel()
				data, err := client.Snapshot(ctx, from.Peer)
				if err != nil {
					return err
				}
				if err := atomicfile.Write(args[0], data, 0o600, atomicfile.Owner{}); err != nil {
					return err
				}
				if r.Leader == "" {
					fmt.Fprintln(p.errOut, "warning: the store has no leader, so the snapshot may lack the latest changes")
				}
				if p.options.output == outputJSON {
					return p.writeJSON(map[string]any{"file": args[0], "size": len(data), "node": from.Name})
				}
				_, err = fmt.Fprintf(p.out, "saved %v from %s to %s\n", ha.Bytes(len(data)), from.Name, plain(args[0]))
				return err
			})
		},
	}
}

// storePlan describes a planned change to the embedded store.
type storePlan struct {
	Title string   `json:"title"`
	Steps []string `json:"steps"`
	Risk  string   `json:"risk,omitempty"`
}

// confirmStorePlan shows a plan and reports whether to carry it out.
func (p *program) confirmStorePlan(plan storePlan, f orderFlags) (bool, error) {
	if f.dryRun && p.options.output == outputJSON {
		return false, p.writeJSON(plan)
	}
	w := p.errOut
	if f.dryRun {
		w = p.out
	}
	fmt.Fprintln(w, plain(plan.Title))
	for i, step := range plan.Steps {
		p.wrapped(w, fmt.Sprintf("%3d. ", i+1), plain(step), plainStyle)
	}
	if plan.Risk != "" {
		p.wrapped(w, "Risk: ", plain(plan.Risk), red)
	}
	if f.dryRun || f.yes {
		return !f.dryRun, nil
	}
	err := p.confirm("Go ahead?")
	return err == nil, err
}

func (p *storeCommands) storeRecoverCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Rebuild the embedded store on one node after its majority is lost for good",
		Long: "Rebuild the embedded store on one node after its majority is lost for good. That node's member must be running.\n" +
			"All other nodes rejoin with new IDs. The command refuses while the store has a majority.",
		Example: "  gausskit store recover --dry-run\n  gausskit store recover --on m1 --from /backup/orders-store.db",
		Args:    noArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return p.withNodes(cmd, func(ctx context.Context, client *control.Client, r *control.Report) error {
				snapshot, err := readSnapshot(p.from)
				if err != nil {
					return usage(err)
				}
				r = afterRestarts(ctx, client, r)
				target, err := recoveryTarget(r, strings.ToLower(p.on), string(p.embedded.Name), p.from != "")
				if err != nil {
					return err
				}
				if done, err := p.recoverPair(ctx, client, r, target); done || err != nil {
					return err
				}
				if ok, err := p.confirmStorePlan(recoveryPlan(p.embedded.Cluster, r, target, p.from), p.order); !ok {
					return err
				}
				return p.recoverStore(ctx, client, target, snapshot)
			})
		},
	}
	cmd.Flags().StringVar(&p.on, "on", "", "`member` whose node becomes the only voter (default: the one with the newest data)")
	cmd.Flags().StringVar(&p.from, "from", "", "restore from this snapshot `file` instead of the chosen node's data")
	cmd.Flags().BoolVar(&p.force, "force", false, "with two hosts, go ahead although the other one's fence device reports that it is on")
	cmd.Flags().BoolVarP(&p.order.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVarP(&p.order.dryRun, "dry-run", "n", false, "show the plan and its risk without changing anything")
	cmd.Flags().DurationVar(&p.order.limit, "timeout", time.Minute, "how long to wait for the new store; 0 waits forever")
	return cmd
}

// readSnapshot reads a snapshot file. It returns nil if no file is named.
func readSnapshot(path string) ([]byte, error) {
	if path == "" {
		return nil, nil
	}
	if info, err := os.Stat(path); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() || info.Size() > control.MaxSnapshot {
		return nil, fmt.Errorf("%s: a snapshot must be a regular file of at most %v", path, ha.Bytes(control.MaxSnapshot))
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if err := control.VerifySnapshot(data); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return data, nil
}

// afterRestarts inspects the nodes again if one is unreachable, because a node restarts when another
// operator recovers the store on it.
func afterRestarts(ctx context.Context, client *control.Client, r *control.Report) *control.Report {
	const restart = 2 * time.Second
	if r.Leader != "" || !slices.ContainsFunc(r.Nodes, func(n control.Node) bool { return n.Role == control.RoleUnreachable }) {
		return r
	}
	select {
	case <-time.After(restart):
		return new(client.Inspect(ctx))
	case <-ctx.Done():
		return r
	}
}

func recoveryTarget(r *control.Report, named, local string, hasSnapshot bool) (*control.Node, error) {
	if r.Leader != "" {
		return nil, refusedf("the store still has a majority, with %s as its leader; to drop a lost member, run gausskit remove MEMBER", r.Leader)
	}
	if r.Healthy > r.Voters/2 {
		return nil, refusedf("the store still has a majority, but this host cannot reach its leader; see gausskit store status")
	}
	if newest := r.Newest(); newest != nil {
		named = cmp.Or(named, newest.Name)
	}
	switch target := r.Node(cmp.Or(named, local)); {
	case target == nil && named == "":
		return nil, refusedf("no reachable store node has data: start a member first, or name a node with --on and give --from with a snapshot")
	case target == nil:
		return nil, usage(errors.New("--on must name a node of the store; gausskit store status lists them"))
	case target.Role == control.RoleUnreachable:
		return nil, refusedf("store node %s is unreachable (%s): start its member first", target.Name, target.Problem)
	case !target.HasData && !hasSnapshot:
		return nil, refusedf("store node %s has no data: give --from with a snapshot, or start all peers to create an empty store", target.Name)
	default:
		return target, nil
	}
}

func recoveryPlan(cluster string, r *control.Report, target *control.Node, snapshot string) storePlan {
	source := "its own data"
	if snapshot != "" {
		source = "the snapshot " + snapshot
	} else if target.Revision > 0 {
		source += fmt.Sprintf(" (revision %d)", target.Revision)
	}
	plan := storePlan{
		Title: fmt.Sprintf("recover the store of %s on %s", cluster, target.Name),
		Steps: []string{fmt.Sprintf("%s becomes the only voter of a new store, created from %s", target.Name, source)},
		Risk: "Any changes to the store that are missing from this data are lost. The command does not change the databases. " +
			"No member is promoted until all members have reported, or you run gausskit failover --force. " +
			"If the databases hold different writes, the alarm store-recovery asks you to choose.",
	}
	var unreachable []string
	for _, n := range r.Nodes {
		if n.Role == control.RoleUnreachable {
			unreachable = append(unreachable, n.Name)
			plan.Steps = append(plan.Steps, n.Name+" has no vote any more; if it returns, it sets its store data aside and joins with a new ID")
		} else if n.Name != target.Name {
			plan.Steps = append(plan.Steps, n.Name+" sets its store data aside and joins with a new ID")
		}
		if n.Revision > target.Revision && snapshot == "" {
			plan.Risk += fmt.Sprintf(" %s has newer data (revision %d).", n.Name, n.Revision)
		}
	}
	if len(unreachable) > 0 {
		plan.Risk += fmt.Sprintf(" Make sure that these hosts are down: %s. If they are only cut off from this one, they keep the old store, and each side can have a primary."+
			" Keep them down until they can reach %s, because they can also form the old store again when they return.", strings.Join(unreachable, ", "), target.Name)
	}
	return plan
}

// recoveredMeanwhile reports whether a node soon runs a newer store than the one it had.
func recoveredMeanwhile(ctx context.Context, client *control.Client, target *control.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for client.Status(ctx, target.Peer).Epoch <= target.Epoch {
		if !wait.For(ctx, 200*time.Millisecond) {
			return false
		}
	}
	return true
}

func (p *storeCommands) withRecoveryTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if p.order.limit > 0 {
		return context.WithTimeout(ctx, p.order.limit)
	}
	return context.WithCancel(ctx)
}

func (p *storeCommands) recoverStore(ctx context.Context, client *control.Client, target *control.Node, snapshot []byte) error {
	ctx, cancel := p.withRecoveryTimeout(ctx)
	defer cancel()
	if err := client.Recover(ctx, target.Peer, snapshot); err != nil {
		// The node drops the connection when it restarts for a concurrent request.
		if errors.Is(err, control.ErrRefused) || snapshot != nil || !recoveredMeanwhile(ctx, client, target) {
			return err
		}
	}
	return p.awaitRecovery(ctx, client, target)
}

// awaitRecovery waits until a node serves in a newer epoch than it had.
func (p *storeCommands) awaitRecovery(ctx context.Context, client *control.Client, target *control.Node) error {
	for {
		if n := client.Status(ctx, target.Peer); n.Epoch > target.Epoch && n.Serves() {
			if !p.awaitManager(ctx, ha.MemberID(target.Name)) {
				fmt.Fprintf(p.errOut, "warning: the manager of %s has not reported to the new store yet\n", target.Name)
			}
			if p.options.output == outputJSON {
				return p.writeJSON(n)
			}
			_, err := fmt.Fprintf(p.out, "recovered the store on %s; gausskit status shows whether the cluster needs a failover\n", target.Name)
			return err
		}
		if !wait.For(ctx, 200*time.Millisecond) {
			return &codedError{exitUncertain,
				fmt.Errorf("the new store on %s is not running yet: check that its manager runs, and see gausskit store status", target.Name)}
		}
	}
}

// awaitManager waits until a member's manager has reported to the recovered store, because the operator's next command
// is refused before that. It returns false if that takes too long.
func (p *program) awaitManager(ctx context.Context, name ha.MemberID) (reported bool) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for !reported && wait.For(ctx, 200*time.Millisecond) {
		_ = p.withStore(ctx, func(ctx context.Context, store dcs.Store) error { // the store has just started, so errors are retried
			s, err := p.readStatus(ctx, store)
			reported = err == nil && hasReported(&s, name)
			return err
		})
	}
	return reported
}

// hasReported is also true for a witness, and during a restore, which runs the store without the managers.
func hasReported(s *ha.ClusterStatus, name ha.MemberID) bool {
	isAbsent := func(m ha.MemberReport) bool {
		return m.Name == name && (!m.Alive || m.Stale || m.Status.State == ha.StateStarting)
	}
	return (s.Pause != nil && s.Pause.Restore) || !slices.ContainsFunc(s.Members, isAbsent)
}
