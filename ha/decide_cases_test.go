// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs"
)

// These tests run the decision tables in testdata/cases. The file common.txt describes their format.

func TestElectionCases(t *testing.T)    { runCases(t, "election.txt") }
func TestFitnessCases(t *testing.T)     { runCases(t, "fitness.txt") }
func TestSyncSetCases(t *testing.T)     { runCases(t, "sync_set.txt") }
func TestLostWALCases(t *testing.T)     { runCases(t, "lost_wal.txt") }
func TestPromotionCases(t *testing.T)   { runCases(t, "promotion.txt") }
func TestRejoinCases(t *testing.T)      { runCases(t, "rejoin.txt") }
func TestSavedWALCases(t *testing.T)    { runCases(t, "saved_wal.txt") }
func TestTransactionCases(t *testing.T) { runCases(t, "transactions.txt") }
func TestSiteCases(t *testing.T)        { runCases(t, "sites.txt") }

// situation has all that a case can set or check.
type situation struct {
	Cluster
	View    View
	Obs     Observation
	Self    Self
	Machine Machine
	Now     Instant

	// Arguments of some questions.
	History                     []TermEntry
	WAL                         SavedWAL
	LossInput                   LossInput
	Order                       Order
	Outcome                     Outcome
	Other                       Reign
	Purpose                     purpose
	Force, Named, Last, Blocked bool
	AbleFrom, Delay             Instant
	Trigger                     Trigger

	// Results.
	Election  Election
	Candidate Candidate
	Loss      Loss
	Action    Action     // the last one
	Stored    []SyncRule // the rules that it writes
	If        []string   // its conditions, sorted
	Writes    []string   // its keys, sorted
	Wake      Instant
}

func runCases(t *testing.T, file string) {
	questions, definitions := caseQuestions(), map[string][]string{}
	expand := func(text string) (words []string) {
		for word := range strings.FieldsSeq(text) {
			if defined, ok := definitions[word]; ok {
				words = append(words, defined...)
			} else {
				words = append(words, word)
			}
		}
		return words
	}
	var question, base string
	for _, file := range []string{"common.txt", file} {
		text, err := os.ReadFile("testdata/cases/" + file)
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(string(text), "\n") {
			if line, _, _ = strings.Cut(line, "#"); strings.TrimSpace(line) == "" {
				continue
			}
			if name, words, ok := strings.Cut(line, " = "); ok {
				definitions[name] = expand(words)
				continue
			}
			given, want, _ := strings.Cut(line, "->")
			if !strings.HasPrefix(line, " ") {
				question, base, _ = strings.Cut(given, ":")
				given = ""
			}
			if questions[question] == nil || strings.TrimSpace(want) == "" {
				t.Fatalf("%s:%d: want a known question and an answer", file, i+1)
			}
			for variant := range strings.SplitSeq(given, "|") {
				if err := runCase(questions[question], expand("start "+base+" "+variant), strings.Fields(want)); err != nil {
					t.Errorf("%s:%d: %s with %q: %v; want no error", file, i+1, question, strings.TrimSpace(variant), err)
				}
			}
		}
	}
}

func runCase(ask caseQuestion, given, want []string) error {
	s := &situation{}
	s.Members = []Member{{Name: "m1"}, {Name: "m2"}, {Name: "m3"}}
	for _, word := range given {
		if err := s.set(word); err != nil {
			return fmt.Errorf("%s: %w", word, err)
		}
	}
	s.View.Cluster, s.View.Obs = &s.Cluster, s.Obs
	var memory decisionMemory
	memory.load(&Input{Now: s.Now, Self: &s.Self, Machine: s.Machine, View: s.View})
	d := connect(&memory)
	answer := ask(&d, s)
	memory.transfer(&s.Machine, toMachine)
	for _, s.Action = range d.actions {
		if err := s.readTxn(d.keys()); err != nil {
			return err
		}
	}
	if s.Wake = d.wake; answer == nil {
		answer = s.Action.Kind
	}
	if got := caseWord(answer); got != want[0] {
		return fmt.Errorf("got %s, want %s", got, want[0])
	}
	for _, word := range want[1:] {
		if err := s.check(word); err != nil {
			return fmt.Errorf("%w, want %s", err, word)
		}
	}
	return nil
}

// readTxn describes the action's transaction. A condition on another revision than the record's is
// written as key@revision.
func (s *situation) readTxn(k Keys) error {
	revisions := map[string]dcs.Revision{
		k.settings(): s.SettingsRev, k.changes(): s.ChangesRev, k.identity(): s.IdentityRev, k.grant(): s.GrantRev, k.reign(): s.ReignRev,
		k.rules(): s.RulesRev, k.pause(): s.PauseRev, k.request(): s.RequestRev, k.answers(): s.AnswersRev, k.scheduled(): s.ScheduledRev,
		k.failovers(): s.FailoversRev, k.approval(): s.ApprovalRev, k.takeOver(): s.TakeOverRev, k.minority(): s.MinorityRev,
		k.regroup(): s.RegroupRev, k.following(): s.FollowingRev, k.recovery(): s.RecoveryRev, k.partner(): s.PartnerRev,
		k.Resource(ResourceDSS): s.DSSRev, k.Resource(ResourceDMS): s.DMSRev,
	}
	for _, m := range s.Members {
		maps.Copy(revisions, map[string]dcs.Revision{
			k.member(m.Name): m.StatusRev, k.session(m.Name): m.SessionRev, k.downtime(m.Name): m.DowntimeRev, k.order(m.Name): m.OrderRev, k.shadow(m.Name): m.ShadowRev,
		})
	}
	for _, c := range s.Action.Txn.If {
		name := strings.TrimPrefix(c.Key, k.State())
		if c.Modified != revisions[c.Key] {
			name += fmt.Sprint("@", c.Modified)
		}
		s.If = append(s.If, name)
	}
	for _, op := range s.Action.Txn.Then {
		if s.Writes = append(s.Writes, strings.TrimPrefix(op.Key, k.State())); op.Key == k.rules() && !op.Delete {
			if err := json.Unmarshal(op.Value, &s.Stored); err != nil {
				return err
			}
		}
	}
	slices.Sort(s.If)
	slices.Sort(s.Writes)
	s.If = slices.Compact(s.If)
	return nil
}
