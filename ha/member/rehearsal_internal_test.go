// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
)

func TestRehearsalStartsForANewPeerAndReportsAHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 80*time.Second)
		defer cancel()
		began, events := time.Now(), make(chan string, 1000)
		rehearsals{
			peers: func() []ha.Upstream {
				if time.Since(began) < 7*time.Second {
					return nil
				}
				return []ha.Upstream{{Member: "m2"}}
			},
			try: func(peers []ha.Upstream) (none ha.Warnings) {
				events <- fmt.Sprint(time.Since(began), " peers: ", len(peers))
				if time.Since(began) > 10*time.Second {
					<-time.After(time.Minute)
				}
				return none
			},
			warn: func(w ha.Warning) {
				events <- fmt.Sprint(time.Since(began), " ", w.Code, ": ", w.Text != "")
			},
		}.run(ctx)
		var got []string
		for len(events) > 0 {
			got = append(got, <-events)
		}
		want := []string{"5s peers: 0", "7s peers: 1", "17s peers: 1", "47s rejoin-blocked: true", "1m17s rejoin-blocked: false"}
		if !slices.Equal(got, want) {
			t.Errorf("events = %q, want %q", got, want)
		}
	})
}
