// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
)

// load measures how busy the processors are.
type load struct{ spare, total uint64 }

// hasRoom reports whether more than a quarter of the processor time since the last call was idle or
// went to programs of low priority. Without Linux's /proc/stat, it returns false.
func (l *load) hasRoom() bool {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return false
	}
	var label string
	var user, nice, system, idle, iowait, irq, softirq, steal uint64
	if _, err := fmt.Sscan(string(text), &label, &user, &nice, &system, &idle, &iowait, &irq, &softirq, &steal); err != nil {
		return false
	}
	before := *l
	l.spare = nice + idle
	l.total = l.spare + user + system + iowait + irq + softirq + steal
	return before.total > 0 && 4*(l.spare-before.spare) > l.total-before.total
}
