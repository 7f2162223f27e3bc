// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// promise is what the clients know about one row.
type promise struct {
	exists outcome  // acknowledged: it must exist; refused: it must not
	values []string // the columns after the first; "" matches any value
	cause  fmt.Stringer
}

// promises maps a part and the first column of a row to what is known about that row.
type promises map[string]map[string]promise

type reason string

func (r reason) String() string { return string(r) }

// promised derives the expected contents from the history of writes.
func promised(writes []write) promises {
	all := promises{}
	for _, part := range []string{partOrders, partLines, partDocuments, partTransfers, partPrepared, partSessions, partFeed, partHistory, partCatalog} {
		all[part] = map[string]promise{}
	}
	// undone holds, for each row, the strongest outcome of an attempt to delete or finish it.
	undone := map[int64]write{}
	for _, w := range writes {
		if (w.kind == deleteDocument || w.kind == finishTransfer) && w.outcome > undone[w.id].outcome {
			undone[w.id] = w
		}
	}
	for _, w := range writes {
		key := strconv.FormatInt(w.id, 10)
		later := undone[w.id].outcome
		cause := w
		if later == acknowledged {
			cause = undone[w.id]
		}
		switch w.kind {
		case addOrder:
			all[partOrders][key] = promise{w.outcome, []string{customer(w.id), w.serial, fmt.Sprint(w.id % accounts)}, w}
			all[partLines][key] = promise{w.outcome, []string{body(w.id)}, w}
		case addDocument:
			sum := digest(document(w.id))
			all[partDocuments][key] = promise{min(w.outcome, later.not()), []string{sum, sum}, cause}
		case prepareTransfer:
			all[partPrepared][key] = promise{min(w.outcome, later.not()), nil, cause}
			if !commits(w.id) {
				later = refused
			}
			// An acknowledged COMMIT PREPARED proves that the PREPARE succeeded.
			all[partTransfers][key] = promise{later, []string{body(w.id)}, cause}
		case addSession: // a crash or a failover empties an unlogged table
			all[partSessions][key] = promise{min(w.outcome, unknown), []string{body(w.id)}, w}
		case addFeed:
			all[partFeed][key] = promise{w.outcome, []string{body(w.id)}, w}
		case deleteDocument, finishTransfer:
		}
	}
	const initial = reason("part of the initial database")
	for id := range int64(historyRows) {
		all[partHistory][fmt.Sprint(id+1)] = promise{acknowledged, []string{body(id + 1)}, initial}
	}
	all[partSummary] = all[partHistory]
	for key, count := range map[string]string{"published tables": "2", "pg_prewarm": "1", "unlogged tables": "1",
		"orders beyond the sequence": "0", "repeated sequence values": "0"} {
		all[partCatalog][key] = promise{acknowledged, []string{count}, initial}
	}
	return all
}

// judge returns how the contents of a server differ from what the clients were told.
func judge(server string, got contents, want promises) []string {
	var found []string
	for _, part := range slices.Sorted(maps.Keys(want)) {
		rows, visible := got[part]
		if !visible {
			continue
		}
		for _, text := range judgeRows(rows, want[part]) {
			found = append(found, fmt.Sprintf("%s: %s: %s", server, part, text))
		}
	}
	for _, text := range judgeAtomicity(got) {
		found = append(found, server+": "+text)
	}
	return found
}

func judgeRows(rows [][]string, want map[string]promise) []string {
	cases := map[string][]string{}
	seen := make(map[string]bool, len(rows))
	for _, row := range rows {
		p, known := want[row[0]]
		fault := ""
		switch {
		case !known:
			cases["were never written"] = append(cases["were never written"], row[0])
		case seen[row[0]]:
			fault = "are duplicates"
		case p.exists == refused:
			fault = "are present, but must be absent"
		case !slices.EqualFunc(row[1:], p.values, func(got, want string) bool { return want == "" || got == want }):
			fault = "have wrong values"
		}
		seen[row[0]] = true
		if fault != "" {
			cases[fault] = append(cases[fault], fmt.Sprintf("%q, written as %q (%s)", row, p.values, p.cause))
		}
	}
	for key, p := range want {
		if p.exists == acknowledged && !seen[key] {
			cases["are missing"] = append(cases["are missing"], fmt.Sprintf("%8s (%s)", key, p.cause)) // padded to sort by number
		}
	}
	var found []string
	for _, fault := range slices.Sorted(maps.Keys(cases)) {
		found = append(found, fmt.Sprintf("%d rows %s; the first is %s", len(cases[fault]), fault, slices.Min(cases[fault])))
	}
	return found
}

// judgeAtomicity checks that each order is present in all three tables or in none, which also covers
// the orders whose outcome is unknown.
func judgeAtomicity(got contents) []string {
	var found []string
	if !slices.EqualFunc(got[partOrders], got[partLines], func(a, b []string) bool { return a[0] == b[0] }) {
		found = append(found, fmt.Sprintf("the %d orders do not match the %d order lines", len(got[partOrders]), len(got[partLines])))
	}
	counts := map[string]int{}
	for _, row := range got[partOrders] {
		counts[row[3]]++
	}
	var want [][]string
	for id := range accounts {
		want = append(want, []string{strconv.Itoa(id), strconv.Itoa(counts[strconv.Itoa(id)])})
	}
	if text := compare(got[partAccounts], want); text != "" {
		found = append(found, "the accounts do not match the orders: "+text)
	}
	return found
}
