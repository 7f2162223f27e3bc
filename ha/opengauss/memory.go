// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

const alarmMemoryFull ha.AlarmCode = "memory-full"

const memoryWarning = "the server is at its memory limit, so some statements and logins fail"

const memoryQuery = "SELECT * FROM pv_total_memory_detail()"

// lacksMemory reports whether the server has reached max_process_memory, or got no memory from the system.
func lacksMemory(err error) bool { return sqlstate.Is(err, "YY006", "53200") }

// memoryWatch raises an alarm while the server is short of memory. Queries at the limit fail only now and then, so the
// alarm lasts a while after the last sign.
type memoryWatch struct{ last atomic.Pointer[shortage] }

type shortage struct {
	pid int
	at  time.Time
}

func (w *memoryWatch) note(pid int) { w.last.Store(&shortage{pid, time.Now()}) }

func (w *memoryWatch) report(pid int, o *ha.Observation) {
	const lasts = 15 * time.Second
	text := ""
	if s := w.last.Load(); s != nil && s.pid == pid && time.Since(s.at) < lasts {
		text = memoryWarning
	}
	o.Warnings = o.Warnings.With(alarmMemoryFull, text)
}

// inspect asks the server how much of its dynamic memory is in use.
func (w *memoryWatch) inspect(ctx context.Context, pid int, c *Client) {
	limited, err := c.Setting(ctx, "enable_memory_limit") // shows off if the server could not set up the limit
	var all [][]Row
	if limited == "on" {
		all, err = c.probeQuery(ctx, memoryQuery)
	}
	if lacksMemory(err) || (len(all) == 1 && isMemoryFull(all[0])) {
		w.note(pid)
	}
}

// isMemoryFull reports whether the rows of memoryQuery show at least 95% of the dynamic memory in use.
func isMemoryFull(rows []Row) bool {
	megabytes := map[string]int{}
	for _, row := range rows {
		megabytes[row.Field("memorytype")], _ = strconv.Atoi(row.Field("memorymbytes")) // 0 is unknown
	}
	limit := megabytes["max_dynamic_memory"]
	return limit > 0 && 100*megabytes["dynamic_used_memory"] >= 95*limit
}
