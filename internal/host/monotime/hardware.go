// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monotime

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// Hardware reads the real-time clock, in whole seconds since 1970. A hypervisor derives it from its own clock, so it counts
// a suspension that the kernel does not know of. Hardware returns 0 if the system has no such clock.
func Hardware() time.Duration {
	text, err := os.ReadFile("/sys/class/rtc/rtc0/since_epoch")
	if err != nil {
		return 0
	}
	seconds, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil {
		return 0
	}
	return time.Duration(seconds) * time.Second
}
