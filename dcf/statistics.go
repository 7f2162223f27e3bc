// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"encoding/json"
	"errors"
	"fmt"
)

// Statistic is one item of the library's dcf_query_statistics_info, measured over the last period
// of about two seconds. The library collects statistics while the log level includes PROFILE. A
// value is nil if the library does not report it for this item.
type Statistic struct {
	Name  string   `json:"-"`         // "DCFWriteCount"
	Unit  string   `json:"unit"`      // "us", "ms", "MB", ...; "default" for a plain number
	Value *float64 `json:"value"`     // the sum
	Avg   *float64 `json:"avg value"` // the mean
	Max   *float64 `json:"max value"` // the maximum
	Min   *float64 `json:"min value"` // the minimum
	Known bool     `json:"-"`         // whether anything was measured
}

// ParseStatistics parses the library's response, a JSON object (append_stat_info_item in
// util_profile_stat.c), and returns the items in the library's order. Errors match [ErrInvalid].
func ParseStatistics(text string) ([]Statistic, error) {
	var all struct {
		Items []map[string]*Statistic `json:"statistics_info"`
	}
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		return nil, badInfo("statistics", err)
	}
	if all.Items == nil {
		return nil, badInfo("statistics", errors.New("the key statistics_info is missing"))
	}
	list := make([]Statistic, 0, len(all.Items))
	for i, item := range all.Items {
		if len(item) != 1 {
			return nil, badInfo("statistics", fmt.Errorf("element %d has %d keys, want exactly one", i, len(item)))
		}
		for name, s := range item {
			if s == nil {
				s = &Statistic{}
			} else {
				s.Known = true
			}
			s.Name = name
			list = append(list, *s)
		}
	}
	return list, nil
}
