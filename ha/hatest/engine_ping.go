// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// pingFindsOnlyAPrimary checks that probing another member's server succeeds only for a responding
// primary, and fails for a standby, a hung server and a stopped one.
func pingFindsOnlyAPrimary(l *lab) {
	primary, standby := l.pair()
	asker, ok := standby.Engine().(ha.PeerAsker)
	if !ok {
		l.Skip("the engine does not implement ha.PeerAsker")
	}
	ask := func(e ha.PeerAsker, of EngineMember, within time.Duration) error {
		ctx, cancel := context.WithTimeout(l.ctx, within)
		defer cancel()
		began := time.Now()
		err := e.AskPeer(ctx, of.Upstream())
		if took := time.Since(began); took > within+slack {
			l.Errorf("the query took %v despite a timeout of %v", took, within)
		}
		return err
	}
	refuses, _ := asker.(ha.RefusalAsker)
	refused := func(within time.Duration, what string) {
		if refuses == nil {
			return
		}
		ctx, cancel := context.WithTimeout(l.ctx, within)
		defer cancel()
		if _, err := refuses.AskRefusal(ctx, primary.Upstream()); err == nil {
			l.Errorf("%s is reported as rejecting its standbys", what)
		}
	}
	l.must("ask a primary", ask(asker, primary, labTimeout))
	refused(labTimeout, "a server that lets them in")
	if err := ask(primary.Engine().(ha.PeerAsker), standby, labTimeout); err == nil {
		l.Error("a standby is reported as a running primary")
	}
	l.must("freeze", primary.Freeze())
	for range 2 {
		if err := ask(asker, primary, 200*time.Millisecond); err == nil {
			l.Error("a frozen server was reported as responding")
		}
	}
	refused(200*time.Millisecond, "a frozen server")
	l.must("thaw", primary.Thaw())
	l.must("ask again", ask(asker, primary, labTimeout))
	l.must("stop", primary.Engine().Stop(l.ctx, ha.StopFast))
	if err := ask(asker, primary, labTimeout); err == nil {
		l.Error("a stopped server was reported as responding")
	}
	refused(labTimeout, "a server that does not run")
}
