// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// DefaultWait is the default of [Options].Wait.
const DefaultWait = time.Minute

// ErrNotFound means that a requested database or table does not exist.
var ErrNotFound = errors.New("does not exist")

// Options selects what [Cluster] checks.
type Options struct {
	Store   dcs.Store
	Cluster string
	// Primary is the member that the others are compared with. In a standby cluster, it is the main
	// standby.
	Primary  string
	Standbys []string
	// Reader, if set, is the member that reads the primary's files in its place, on shared storage.
	Reader string
	// Partial is true if the cluster has further members with their own copy of the data.
	Partial bool

	Databases []string // all if empty
	Tables    []string // as in a [Finding], or without "public."; all if empty
	// Quick runs [Quick] on each member, and compares no rows.
	Quick bool
	// PagesOnly compares the sampled pages of the members on disk, and checks nothing else.
	PagesOnly bool
	// AllIndexed makes amcheck also check that every row has its B-tree entries.
	AllIndexed bool
	// Rate limits the bytes per second that each member checks. 0 means no limit.
	Rate int64
	// Wait is how long a standby may take to replay the primary's WAL.
	Wait time.Duration

	// Unchanged, if set, returns an error if the cluster has had another primary since the start. It is
	// called before a difference is reported.
	Unchanged func(context.Context) error
	// Progress, if set, is called after each batch of relations.
	Progress func(Progress)
}

// Progress is how far a check has come.
type Progress struct {
	Database     string
	Bytes, Total int64 // on the primary; Total is an estimate
}

// Result is the result of [Cluster].
type Result struct {
	Report
	Bytes   int64    `json:"bytes"` // checked on the primary
	Members []Member `json:"members"`
	Notes   []string `json:"notes,omitempty"`
	// Tables lists the tables that Options.Tables has selected.
	Tables []Table `json:"-"`
	// Closed lists the databases that accept no connections.
	Closed []string `json:"-"`

	unread []unreadTable
}

// Member is the outcome for one member.
type Member struct {
	Name    string `json:"name"`
	Damaged bool   `json:"damaged"`
	// Complete is true if everything that was requested was checked on the member.
	Complete bool `json:"complete"`

	noChecker bool // the server has refused to run its checker
}

// member is the state of a member during a check.
type member struct {
	Member
	link    *link
	standby bool // the server was in recovery at the start
	failed  bool // it takes no further part
	skipped bool // it takes no part in the current database
	late    bool // it is checked, but no longer compared
}

// run is one check of a cluster.
type run struct {
	Options
	result    Result
	members   []*member // the primary comes first
	progress  Progress
	temporary string    // the schema of the primary's current session
	short     []Finding // see [run.noteShortFiles]
}

// Cluster checks the members and compares them. An error means that the check did not reach its end;
// the result then has the findings so far.
func Cluster(ctx context.Context, o Options) (Result, error) {
	r := &run{Options: o}
	r.Wait = cmp.Or(r.Wait, DefaultWait)
	err := withChannel(ctx, o.Store, o.Cluster, func(ctx context.Context, x *channel) error {
		for _, name := range append([]string{o.Primary}, o.Standbys...) {
			agent := name
			if name == o.Primary {
				agent = cmp.Or(o.Reader, name)
			}
			r.members = append(r.members, &member{Member: Member{Name: name, Complete: true}, link: x.linkTo(ctx, agent)})
		}
		return r.check(ctx)
	})
	r.reportShortFiles()
	for _, m := range r.members {
		m.Complete = m.Complete && err == nil
		r.result.Members = append(r.result.Members, m.Member)
	}
	advise(&r.result, o.Quick || o.PagesOnly || len(o.Databases)+len(o.Tables) > 0)
	return r.result, err
}

func (r *run) primary() *member { return r.members[0] }

// active returns the members that take part in the current database.
func (r *run) active() []*member {
	return slices.DeleteFunc(slices.Clone(r.members), func(m *member) bool { return m.failed || m.skipped })
}

func (r *run) check(ctx context.Context) error {
	replies, err := r.ask(ctx, r.members, request{Op: opHello})
	if err != nil {
		return err
	}
	hello := replies[r.primary()]
	r.result.Closed = hello.Closed
	for _, name := range hello.Closed {
		r.note(fmt.Sprintf("database %q does not accept connections and is not checked", name))
	}
	for _, name := range r.Databases {
		if !slices.Contains(hello.Databases, name) {
			return fmt.Errorf("database %q %w, or accepts no connections", name, ErrNotFound)
		}
	}
	var names []string
	for i, name := range hello.Databases {
		if len(r.Databases) == 0 || slices.Contains(r.Databases, name) {
			names = append(names, name)
			r.progress.Total += int64(hello.Sizes.at(i))
		}
	}
	if len(r.Tables) > 0 {
		r.progress.Total = 0
	}
	if outdated, err := r.findOutdated(ctx, names, replies); err != nil {
		return err
	} else if outdated {
		r.stopAtOutdated()
		return nil
	}
	if r.PagesOnly {
		return nil
	}
	if r.Quick {
		replies, err := r.ask(ctx, r.active(), request{Op: opQuick, Databases: r.Databases})
		if a := replies[r.primary()]; a != nil && a.Report != nil {
			r.result.Databases, r.result.Relations = a.Report.Databases, a.Report.Relations
		}
		return err
	}
	for i, name := range names {
		r.progress.Database = name
		if err := r.checkDatabase(ctx, name, i == 0, hello.Position); err != nil && !errors.Is(err, errSkipped) {
			return err
		}
		r.result.Databases++
	}
	for _, name := range r.Tables {
		if !slices.ContainsFunc(r.result.Tables, func(t Table) bool { return selects(name, t.Relation) }) {
			return fmt.Errorf("table %s %w, or is partitioned; write it as schema.table, with double quotes where SQL needs them, and name each partition",
				name, ErrNotFound)
		}
	}
	return nil
}

// selects reports whether a name in Options.Tables refers to a table.
func selects(name, table string) bool {
	return table == name || table == "public."+name || table == "pg_catalog."+name || "pg_catalog."+table == name
}

// isSelected reports whether a relation belongs to one of the tables in Options.Tables, or the list is empty.
func (e entry) isSelected(names []string) bool {
	return len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return selects(name, e.Table) })
}

// errSkipped means that the primary cannot check the current database.
var errSkipped = errors.New("the database was skipped")

// ask sends a request to several members at once, and returns the replies of those that ran it. It
// records what keeps the others from taking part, and fails if the primary is among them.
func (r *run) ask(ctx context.Context, members []*member, q request) (map[*member]*reply, error) {
	q.WaitMillis = r.Wait.Milliseconds()
	q.Rate = r.Rate
	q.AllIndexed = r.AllIndexed
	q.AnyAccess, q.Temporary = true, r.temporary
	replies, failures := make([]reply, len(members)), make([]error, len(members))
	var calls sync.WaitGroup
	for i, m := range members {
		calls.Go(func() {
			q := q
			if m.late {
				q.After, q.Compare = 0, false
			}
			replies[i], failures[i] = m.link.call(ctx, q)
		})
	}
	calls.Wait()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	var failure error
	ran := map[*member]*reply{}
	for i, m := range members {
		usable, err := r.absorb(m, q, &replies[i], failures[i])
		if usable {
			ran[m] = &replies[i]
		}
		failure = cmp.Or(failure, err)
	}
	return ran, failure
}

// absorb records the findings and the notes of a reply. It returns an error if the check cannot go on.
func (r *run) absorb(m *member, q request, a *reply, failure error) (usable bool, err error) {
	if a.Report != nil {
		for _, f := range a.Report.Findings {
			r.report(m, f)
		}
		r.result.Omitted += a.Report.Omitted
	}
	for _, text := range a.Notes {
		r.note(m.Name + ": " + text)
	}
	if failure == nil && a.Error != "" {
		failure = errors.New(a.Error)
	}
	m.noChecker = m.noChecker || a.Refused
	isPrimary := m == r.primary()
	if isPrimary && (a.Temporary != "" || q.Op == opOpen) {
		r.temporary = a.Temporary
	}
	switch {
	case failure != nil && isPrimary:
		return false, fmt.Errorf("cannot check %s: %w", m.link.member, failure)
	case failure != nil:
		m.failed = true
		r.report(m, Finding{
			Kind:   Unchecked,
			Detail: "cannot check the member: " + describe(failure),
			Fix:    "Run the check again when gausskit status shows the member as a running standby.",
		})
		return false, nil
	case a.Skipped && isPrimary:
		r.skipDatabase(a.Report != nil)
		return false, errSkipped
	case a.Skipped:
		m.skipped = true
		if a.Report == nil {
			r.report(m, Finding{
				Database: r.progress.Database,
				Kind:     Unchecked,
				Detail:   "the member does not have this database, or it was dropped during the check",
				Fix:      fixRepeat,
			})
		}
		return false, nil
	case slices.Contains([]operation{opQuick, opSample, opStamps, opOlder}, q.Op):
		return true, nil
	case q.Op == opHello:
		m.standby = a.Standby
	}
	if a.Standby != m.standby || (!isPrimary && !a.Standby) {
		return false, fmt.Errorf("the role of %s has changed during the check", m.Name)
	}
	return r.absorbWait(m, q, a)
}

func (r *run) absorbWait(m *member, q request, a *reply) (usable bool, err error) {
	switch {
	case a.Late != "" && m == r.primary():
		return false, fmt.Errorf("cannot compare with %s: %s", m.Name, a.Late)
	case a.Late != "":
		m.late = true
		r.report(m, Finding{
			Kind:   Unchecked,
			Detail: "not compared with the primary: " + a.Late,
			Fix:    "Run the check again when the member has caught up, or with a longer --max-wait.",
		})
		return false, nil
	case a.NoAmcheck && q.Op == opScan:
		r.report(m, Finding{Kind: Unchecked, Detail: "amcheck is not available, so only pages and rows were checked",
			Fix: "Install PostgreSQL's contrib modules on every host. For a standby cluster, run CREATE EXTENSION amcheck in each database of the primary cluster."})
	}
	return true, nil
}

func (r *run) skipDatabase(hasFinding bool) {
	if !hasFinding {
		r.note(fmt.Sprintf("database %q was dropped during the check", r.progress.Database))
		return
	}
	for _, m := range r.members[1:] {
		r.report(m, Finding{
			Database: r.progress.Database,
			Kind:     Unchecked,
			Detail:   "not checked, because the primary cannot list its relations",
			Fix:      "Run gausskit verify --quick.",
		})
	}
}

func (r *run) report(m *member, f Finding) {
	f.Member = m.Name
	m.Damaged, m.Complete = m.Damaged || f.Damaged(), m.Complete && f.Damaged()
	r.result.add(f)
}

func (r *run) note(text string) {
	if !slices.Contains(r.result.Notes, text) && len(r.result.Notes) < maxFindings {
		r.result.Notes = append(r.result.Notes, text)
	}
}

func (r *run) askPrimary(ctx context.Context, q request) (*reply, error) {
	replies, err := r.ask(ctx, r.members[:1], q)
	return replies[r.primary()], err
}
