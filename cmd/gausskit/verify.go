// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/data/verify"
)

// verifyCommand is "gausskit verify".
type verifyCommand struct {
	*program

	request verify.Options
	members []string
	rate    string
}

func (p *verifyCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Check that all members hold the same, readable data",
		Long: "Check every page of every table and index on each member, and compare the rows and sequences of each standby with\n" +
			"the primary's. The cluster keeps serving. A damaged member raises an alarm until it passes again. See docs/operate/verify.md.",
		Example: "  gausskit verify --quick\n  gausskit verify --max-rate 50MB\n  gausskit verify --database shop --table public.orders",
		Args:    count(0, 0, "no arguments (use --member, --database or --table)"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := completeVerifyOptions(cmd, &p.request, p.rate); err != nil {
				return usage(err)
			}
			if err := p.find(cmd); err != nil {
				return err
			}
			return p.withStore(cmd.Context(), func(ctx context.Context, store dcs.Store) error {
				p.request.Store = store
				return p.verify(ctx, p.request, p.members)
			})
		},
	}
	flags := cmd.Flags()
	flags.BoolVar(&p.request.Quick, "quick", false, "only sample each relation on each member, and compare no rows")
	flags.StringArrayVar(&p.members, "member", nil, "check only the primary and this `member` (repeatable)")
	flags.StringArrayVar(&p.request.Databases, "database", nil, "check only this `database` (repeatable)")
	flags.StringArrayVar(&p.request.Tables, "table", nil, "check only this `schema.table`, with its indexes (repeatable)")
	flags.BoolVar(&p.request.AllIndexed, "heapallindexed", false, "also check that every row has its B-tree entries (slower)")
	flags.StringVar(&p.rate, "max-rate", "", "check at most this `size` per second on each member, such as 50MB (default no limit)")
	flags.DurationVar(&p.request.Wait, "max-wait", verify.DefaultWait, "how long a standby may take to replay the primary's WAL")
	return cmd
}

func completeVerifyOptions(cmd *cobra.Command, o *verify.Options, rate string) error {
	for _, name := range []string{"table", "heapallindexed", "max-rate", "max-wait"} {
		if o.Quick && cmd.Flags().Changed(name) {
			return fmt.Errorf("--quick cannot be combined with --%s", name)
		}
	}
	if o.Wait < time.Second {
		return fmt.Errorf("--max-wait %s: want at least 1s", o.Wait)
	}
	if !cmd.Flags().Changed("max-rate") {
		return nil
	}
	bytes, err := wal.ParseBytes(rate)
	if err != nil || bytes < wal.MiB || bytes > math.MaxInt64 {
		return fmt.Errorf("--max-rate %q: want a whole number with a unit, such as 50MB, and at least 1MB", rate)
	}
	o.Rate = int64(bytes)
	return nil
}

func (p *verifyCommand) verify(ctx context.Context, o verify.Options, only []string) error {
	admin, err := p.admin(o.Store)
	if err != nil {
		return err
	}
	status, err := p.statusOf(ctx, admin)
	if err != nil {
		return err
	}
	absent, err := chooseMembers(&o, status, only)
	if err != nil {
		return err
	}
	o.Cluster, o.Progress = admin.Cluster(), p.verifyProgress()
	o.Unchanged = func(ctx context.Context) error {
		now, err := p.statusOf(ctx, admin)
		if err == nil && (now.Primary != status.Primary || now.Term != status.Term) {
			return fmt.Errorf("%s is no longer the primary of term %d", status.Primary, status.Term)
		}
		return err
	}
	known, err := knownDamage(ctx, o)
	if err != nil {
		return err
	}
	began := time.Now()
	running, stop := interruptible(ctx)
	result, err := verify.Cluster(running, o)
	if running.Err() != nil {
		err = errors.New("interrupted")
	}
	stop()
	switch {
	case errors.Is(err, verify.ErrBusy):
		return &codedError{exitRefused, err}
	case errors.Is(err, verify.ErrNotFound) && len(result.Damage()) == 0:
		return usage(err)
	case len(result.Members) == 0:
		return err
	}
	elapsed := time.Since(began)
	result.Notes = append(result.Notes, submitVerdicts(ctx, o, result, known)...)
	if status.Settings.Arbitration == ha.ArbitrationStorage {
		result.Notes = append(result.Notes, "all members read the same files on the shared storage, so only "+
			o.Reader+" has read them; its server stops if it reads a damaged page")
	}
	for _, f := range absent {
		result.Findings, result.Members = append(result.Findings, f), append(result.Members, verify.Member{Name: f.Member})
	}
	if err := p.writeVerifyResult(o, result, elapsed, err); err != nil {
		return err
	}
	return verifyOutcome(result, err)
}

// chooseMembers fills in the members to check, and returns a finding for each that cannot be checked.
func chooseMembers(o *verify.Options, status ha.ClusterStatus, only []string) (absent []verify.Finding, err error) {
	for _, name := range only {
		if !slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool { return string(m.Name) == name }) {
			return nil, usage(fmt.Errorf("--member: cluster %s has no member %q", status.Cluster, name))
		}
	}
	o.Primary = string(status.Primary)
	if o.Primary == "" {
		return nil, &codedError{exitRefused, errors.New("cannot verify: the cluster has no primary")}
	}
	if status.Settings.Arbitration == ha.ArbitrationStorage {
		o.Reader, err = chooseReader(status, only)
		return nil, err
	}
	for _, m := range status.Members {
		name := string(m.Name)
		f := verify.Finding{Member: name, Kind: verify.Unchecked, Fix: "Run the check again when the member is back, or select the other members with --member."}
		switch {
		case name == o.Primary, len(only) > 0 && !slices.Contains(only, name):
		case !m.Alive:
			f.Detail = ha.ReasonDead.Description()
		case !m.Status.Running:
			f.Detail = "its server is not running"
		case m.Status.Writable || m.Former:
			f.Detail = "its server is not a standby yet"
		default:
			o.Standbys = append(o.Standbys, name)
		}
		if f.Detail != "" {
			absent = append(absent, f)
		}
	}
	o.Partial = len(o.Standbys)+1 < len(status.Members)
	return absent, nil
}

// chooseReader returns the member that checks a shared storage. A server there stops when it reads a damaged page, so
// the primary does that only if it is the one member that was asked for.
func chooseReader(status ha.ClusterStatus, only []string) (string, error) {
	if slices.Equal(only, []string{string(status.Primary)}) {
		return only[0], nil
	}
	for _, m := range status.Members {
		isStandby := m.Name != status.Primary && m.Alive && m.Status.Running && !m.Status.Writable
		if isStandby && (len(only) == 0 || slices.Contains(only, string(m.Name))) {
			return string(m.Name), nil
		}
	}
	return "", &codedError{exitRefused, fmt.Errorf("cannot verify: no standby is available to read the shared storage, "+
		"and the primary would stop if it read a damaged page; start a standby, or accept that with --member %s", status.Primary)}
}

// knownDamage returns the relations for which each member has the alarm data-damaged.
func knownDamage(ctx context.Context, o verify.Options) (map[ha.MemberID][]datacheck.Object, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return datacheck.Known(ctx, o.Store, o.Cluster)
}

// submitVerdicts passes each member's result to its manager, which raises or clears the alarm. It
// returns a note for each failure, and for each member that has passed but keeps its alarm.
func submitVerdicts(ctx context.Context, o verify.Options, result verify.Result, known map[ha.MemberID][]datacheck.Object) (notes []string) {
	var passed []ha.MemberID
	for _, m := range result.Members {
		var err error
		name := ha.MemberID(m.Name)
		if v := result.Verdict(o, m, known[name]); len(v.Findings)+len(v.Intact)+len(v.Pending) > 0 {
			ctx, cancel := context.WithTimeout(ctx, readTimeout)
			err = datacheck.Submit(ctx, o.Store, o.Cluster, name, v)
			cancel()
		}
		if err != nil {
			notes = append(notes, err.Error())
		} else if m.Complete && !m.Damaged {
			passed = append(passed, name)
		}
	}
	remaining, err := knownDamage(ctx, o)
	if err != nil {
		return append(notes, err.Error())
	}
	for _, name := range passed {
		if objects := remaining[name]; len(objects) > 0 {
			notes = append(notes, fmt.Sprintf("%s keeps the alarm data-damaged, because this check could not have found the cause in %s. "+
				"Run a full check of all members, with --heapallindexed if the alarm asks for it", name, objects[0].Name()))
		}
	}
	return notes
}

// verifyOutcome determines the exit code. Damage takes precedence over an incomplete check.
func verifyOutcome(result verify.Result, failure error) error {
	if failure != nil {
		failure = fmt.Errorf("the check did not finish: %w", failure)
	}
	switch {
	case len(result.Damage()) > 0:
		return &codedError{exitFound, errors.Join(errors.New("the data is damaged, or differs between members"), failure)}
	case failure != nil:
		return &codedError{exitFailed, failure}
	case len(result.Findings) > 0:
		return &codedError{exitFailed, errors.New("no damage was found, but not everything could be checked")}
	}
	return nil
}
