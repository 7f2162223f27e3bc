// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/internal/message/cause"

// hookCaller remembers what the user's Hook has approved and vetoed.
type hookCaller struct {
	*round
	*hookCallerState
}

type hookCallerState struct {
	approved HookPhase
	veto     string // the reason for vetoing the last promotion
	vetoes   int    // consecutive vetoes
}

// clearVeto forgets that the hook vetoed this member's promotion. If the member's reported problem
// is that veto, the problem is cleared too.
func (hk *hookCaller) clearVeto() {
	hk.clearProblemOf(cause.Veto)
	hk.veto, hk.vetoes = "", 0
}

func (hk *hookCaller) approve(phase HookPhase) { hk.approved = phase }

func (hk *hookCaller) forgetApproval() { hk.approved = HookNone }

func (hk *hookCaller) noteVeto(why string) {
	hk.veto, hk.vetoes = "its promotion was vetoed: "+why, hk.vetoes+1
}
