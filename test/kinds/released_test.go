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
	command := regexp.MustCompile(`gausskit (store recover|resume|reinit m\d|failover --force( m\d)?|promote-cluster|sdr start -m disaster_standby)`)
	warning := regexp.MustCompile(`\b(lose|loses|loss|discard|discards)\b`)
	for sentence := range strings.SplitSeq(text, ". ") {
		found := command.FindString(sentence)
		if found == "" {
			continue
		}
		args := strings.Fields(found)
		if args[1] == "promote-cluster" { // the operator confirms the sentence's condition
			args = append(args, "--source-stopped")
		}
		all = append(all, ha.Remedy{Text: sentence, Loses: warning.FindString(sentence), Steps: []ha.RemedyStep{{Action: ha.RemedyRun, Command: args}}})
	}
	return all
}
