// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package diskspace

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
)

// Threshold is an amount of free space, as a share of the volume or in bytes. The zero value is
// never reached.
type Threshold struct {
	Percent float64
	Bytes   uint64
}

// ParseThreshold parses "15%", "20GiB" or "off".
func ParseThreshold(text string) (Threshold, error) {
	text = strings.TrimSpace(text)
	if strings.EqualFold(text, "off") {
		return Threshold{}, nil
	}
	if number, ok := strings.CutSuffix(text, "%"); ok {
		if percent, err := strconv.ParseFloat(strings.TrimSpace(number), 64); err == nil && percent >= 0 && percent <= 100 {
			return Threshold{Percent: percent}, nil
		}
	} else if size, err := wal.ParseBytes(text); err == nil && strings.HasSuffix(text, "B") { // a bare number is probably a percentage
		return Threshold{Bytes: uint64(size)}, nil
	}
	return Threshold{}, fmt.Errorf("%q: want the free space as a percentage such as 15%%, a size such as 20GiB, or off", text)
}

// recovery is the factor by which the free space must exceed a threshold to clear its alarm. It keeps
// an alarm from coming and going as WAL files are created and removed.
const recovery = 1.1

// shortage describes what a file system lacks, or returns "".
func (t Threshold) shortage(u Usage, raised bool) string {
	factor := 1.0
	if raised {
		factor = recovery
	}
	free, size := float64(u.Free), float64(u.Size)
	switch {
	case free < factor*max(float64(t.Bytes), size*t.Percent/100):
		return fmt.Sprintf("%s of %s free (%.1f%%)", rounded(free), rounded(size), 100*free/size)
	case float64(u.FreeInodes) < factor*float64(u.Inodes)*t.Percent/100:
		return fmt.Sprintf("%d of %d inodes free", u.FreeInodes, u.Inodes)
	}
	return ""
}

func rounded(bytes float64) string {
	if bytes >= 1<<30 {
		return fmt.Sprintf("%.1f GiB", bytes/(1<<30))
	}
	return fmt.Sprintf("%.0f MiB", bytes/(1<<20))
}

// Alarms holds the texts of the two alarms. A text is empty if its alarm is not raised.
type Alarms struct {
	Low, Full string
	low, full []uint64 // the devices below each threshold
}

// Next returns the alarms after a measurement. Each file system appears once, in the more severe one.
func (a Alarms) Next(volumes []Volume, warning, critical Threshold) Alarms {
	var next Alarms
	var low, full []string
	for i, v := range volumes {
		if slices.ContainsFunc(volumes[:i], func(other Volume) bool { return other.Device == v.Device }) {
			continue
		}
		name := fmt.Sprintf("%s (%s) has ", v.Path, usesOf(volumes, v.Device))
		if lack := critical.shortage(v.Usage, slices.Contains(a.full, v.Device)); lack != "" {
			full, next.full = append(full, name+lack), append(next.full, v.Device)
		} else if lack := warning.shortage(v.Usage, slices.Contains(a.low, v.Device)); lack != "" {
			low, next.low = append(low, name+lack), append(next.low, v.Device)
		}
	}
	if low != nil {
		next.Low = "disk space is low: " + strings.Join(low, "; ")
	}
	if full != nil {
		next.Full = "a disk is almost full: " + strings.Join(full, "; ")
	}
	return next
}

// DatabaseShortage describes the first data, WAL or tablespace volume that is below the threshold, or
// returns "". If raised is true, a volume must exceed the threshold by a margin.
func (t Threshold) DatabaseShortage(volumes []Volume, raised bool) string {
	for _, v := range volumes {
		if lack := t.shortage(v.Usage, raised); lack != "" && v.Use != "run" && v.Use != "store" {
			return fmt.Sprintf("%s (%s) has %s", v.Path, usesOf(volumes, v.Device), lack)
		}
	}
	return ""
}

func usesOf(volumes []Volume, device uint64) string {
	var uses []string
	for _, v := range volumes {
		if v.Device == device && !slices.Contains(uses, v.Use) {
			uses = append(uses, v.Use)
		}
	}
	return strings.Join(uses, ", ")
}
