// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package frozen holds the texts that released versions store or export, and compare later. They look
// like messages, but are data: members of different releases exchange them, so they must never be
// reworded. No other package may give a meaning to the wording of a message.
package frozen

// The prefixes of the polls that a member of a DCF group publishes in its status.
const (
	PollBeforeCopy  = "needs a copy: "             // the first poll for a copy, while the member's server is still running
	PollAfterStop   = "copy of "                   // the second poll, after the member has stopped its server
	PollEarlierTerm = "leads in an earlier term: " // the poll that confirms the leader of a restored group
)

// SiteFenced is the reason that is stored with the request that fences a site. It distinguishes a
// fenced cluster from one whose disaster recovery relation has ended.
const SiteFenced = "fenced for a failover of sites"

// OtherWrites is part of the answer with which a manager of the first release refuses a request,
// because another cluster accepts writes.
const OtherWrites = " accepts writes"

// NodeTimeout is the problem of a store node that does not reply. It is part of the API, and of the
// JSON form of a node's status.
const NodeTimeout = "no answer"
