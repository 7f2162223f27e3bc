// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package fenceagent

import (
	"strconv"
	"time"
)

// OffTime estimates how long [Device.Off] takes at least, from the duration of one query. The agent sends a query, the
// request and, after a pause, another query. Off then sends its own.
func (m Metadata) OffTime(d Device, query time.Duration) time.Duration {
	const commands = 4
	return commands*query + m.PowerWait(d)
}

// PowerWait returns the agent's pause after a request.
func (m Metadata) PowerWait(d Device) time.Duration { return seconds(m.value(d, "power_wait")) }

// PowerTimeout returns how long the agent or the options allow for a power-off. It returns 0 if that is the default of
// the agents' library, which says nothing about a device.
func (m Metadata) PowerTimeout(d Device) time.Duration {
	const option, libraryDefault = "power_timeout", "20"
	value := m.value(d, option)
	if _, given := d.option(option); !given && value == libraryDefault {
		return 0
	}
	return seconds(value)
}

// AsksForCiphers reports whether ipmitool begins each command with a query for the cipher suites. It waits for many
// seconds if the controller ignores that query.
func (m Metadata) AsksForCiphers(d Device) bool {
	return m.Has("cipher") && m.value(d, "cipher") == "" && isTrue(m.value(d, "lanplus"))
}

func seconds(value string) time.Duration {
	n, _ := strconv.Atoi(value) // Validate reports another value
	return time.Duration(n) * time.Second
}
