// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package service

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// legacyHookTimeout is generous because Orchestrator runs hooks without a timeout.
const legacyHookTimeout = 5 * time.Minute

// convertHooks converts Orchestrator's hooks, filling only those lists in h that are still empty.
// Failover hooks are also used for switchovers, because Orchestrator runs them during a graceful
// takeover and users rely on that to move their virtual IP address.
func (f *legacyFile) convertHooks(h *recovery.Hooks) {
	shell := cmp.Or(get[string](f, "ProcessesShellCommand"), "bash")
	fill := func(list *[]recovery.Hook, keys ...string) {
		var hooks []recovery.Hook
		for _, key := range keys {
			for _, command := range get[[]string](f, key+"Processes") {
				hooks = append(hooks, recovery.Hook{Run: []string{"/usr/bin/env", shell, "-c", shellCommand(command)}, Timeout: legacyHookTimeout})
			}
		}
		if len(*list) == 0 {
			*list = hooks
		}
	}
	fill(&h.Detection, "OnFailureDetection")
	fill(&h.BeforeFailover, "PreFailover")
	fill(&h.BeforeSwitchover, "PreGracefulTakeover", "PreFailover")
	fill(&h.AfterFailover, "PostMasterFailover")
	fill(&h.AfterRepair, "PostIntermediateMasterFailover")
	fill(&h.AfterRecovery, "PostFailover")
	fill(&h.AfterSwitchover, "PostMasterFailover", "PostFailover", "PostGracefulTakeover")
	fill(&h.AfterFailure, "PostUnsuccessfulFailover")
}

var (
	placeholder = regexp.MustCompile(`^\{([a-zA-Z]{1,40})\}`) // read-only
	wordStart   = regexp.MustCompile(`([a-z])([A-Z])`)        // read-only
)

// expansionOf returns the shell expansion for the name of a placeholder, or "" if the name is not a
// placeholder.
func expansionOf(name string) string {
	const names = "failureType instanceType isMaster isCoMaster failureDescription command failedHost failedPort failureCluster " +
		"failureClusterAlias failureClusterDomain countReplicas isDowntimed autoMasterRecovery autoIntermediateMasterRecovery orchestratorHost " +
		"recoveryUID isSuccessful successorHost successorPort successorAlias successorBinlogCoordinates lostReplicas replicaHosts"
	name = strings.NewReplacer("Slaves", "Replicas", "slaveHosts", "replicaHosts").Replace(name)
	if name == "countLostReplicas" {
		return `$(IFS=,; set -f; set -- $ORC_LOST_REPLICAS; echo $#)`
	} else if !slices.Contains(strings.Fields(names), name) {
		return ""
	}
	return "${ORC_" + strings.ToUpper(wordStart.ReplaceAllString(name, "${1}_${2}")) + "}"
}

// shellCommand replaces each placeholder with a reference to the corresponding variable, quoted to
// suit its position in the command. The shell therefore never parses text from a server.
func shellCommand(command string) string {
	command = strings.TrimSpace(command)
	var out strings.Builder
	open := []byte{'('} // the quotes and parentheses that enclose position i
	for i := 0; i < len(command); i++ {
		c, inside := command[i], open[len(open)-1]
		if m := placeholder.FindStringSubmatch(command[i:]); m != nil && expansionOf(m[1]) != "" {
			form := map[byte]string{'\'': `'"%"'`, '"': `%`, '(': `"%"`}[inside]
			out.WriteString(strings.Replace(form, "%", expansionOf(m[1]), 1))
			i += len(m[0]) - 1
			continue
		}
		out.WriteByte(c)
		closer := map[byte]byte{'\'': '\'', '"': '"', '(': ')'}[inside]
		switch {
		case c == closer && len(open) > 1:
			open = open[:len(open)-1]
		case inside == '\'':
		case c == '\\' && i+1 < len(command):
			i++
			out.WriteByte(command[i])
		case inside == '(' && strings.IndexByte(`'"(`, c) >= 0, c == '(' && command[i-1] == '$':
			open = append(open, c)
		}
	}
	if text, background := strings.CutSuffix(out.String(), "&"); background {
		return "(" + text + "\n) >/dev/null 2>&1 &"
	}
	return out.String()
}
