// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"flag"
	"regexp"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

var releasedFlag = flag.Bool("released", false, "-program is release 0.6.0, whose advice is only text")

// releasedAdvice reads the text of "gausskit explain" as an operator does. It repairs hosts and links first, and then runs the commands.
func (c *cluster) releasedAdvice(s *site) []ha.Remedy {
	all := []ha.Remedy{{Text: "Start the members, and repair the network.", Steps: []ha.RemedyStep{{Action: ha.RemedyStart}, {Action: ha.RemedyConnect}}}}
	h := s.seat()
	if h == nil {
		return all
	}
	out, _ := c.Gausskit(h.Host, "explain")
	text := strings.Join(strings.Fields(out), " ")
	command := regexp.MustCompile(`gausskit (store recover|resume|reinit m\d|failover --force( m\d)?|sdr start -m disaster_standby)`)
	warning := regexp.MustCompile(`\b(lose|loses|loss|discard|discards)\b`).FindString(text)
	for _, found := range command.FindAllString(text, -1) {
		all = append(all, ha.Remedy{Text: found, Loses: warning, Steps: []ha.RemedyStep{{Action: ha.RemedyRun, Command: strings.Fields(found)}}})
	}
	return all
}
