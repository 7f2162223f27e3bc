// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"github.com/gausskit/gausskit/ha"
)

// cmName matches the application_name that OM gives a server. CM finds the instance ID in it.
var cmName = regexp.MustCompile(`^dn_[0-9]+$`) // read-only

func stepsForCM(bool) []string {
	return []string{"postgresql.conf gets its earlier replication settings again, " +
		"and lists the other members as synchronous standbys if replication is synchronous"}
}

// unfitForCM returns why CM could not take an openGauss cluster back, or "".
func unfitForCM(cluster *ha.Cluster) string {
	if cluster.Settings.Arbitration != ha.ArbitrationGrant {
		return "an openGauss cluster can be handed back only if it uses streaming replication"
	}
	if cluster.FollowingRev != 0 && cluster.Following.Cluster != "" {
		return "a standby cluster cannot be handed back"
	}
	for i := range cluster.Members {
		if m := &cluster.Members[i]; !cmName.MatchString(string(m.Name)) {
			return fmt.Sprintf("CM would not recognize the member %s, because it expects names such as dn_6001", m.Name)
		}
	}
	return ""
}

// syncWordsForCM returns the synchronous set that a member needs as a primary under CM: the number
// of standbys, followed by the members that can confirm a commit.
func syncWordsForCM(self ha.MemberID, cluster *ha.Cluster) []string {
	var names []string
	for i := range cluster.Members {
		if m := &cluster.Members[i]; m.Name != self && !m.Status.Tags.Cascade {
			names = append(names, string(m.Name))
		}
	}
	return append([]string{strconv.Itoa(min(cluster.Settings.Durability.K, len(names)))}, names...)
}

// parseSyncWords is the inverse of syncWordsForCM.
func parseSyncWords(words []string) (set ha.SyncSet, err error) {
	if len(words) == 0 {
		return set, errors.New("the marker file of the hand-back is empty")
	}
	if set.K, err = strconv.Atoi(words[0]); err != nil {
		return set, fmt.Errorf("the marker file of the hand-back does not begin with a number: %w", err)
	}
	for _, name := range words[1:] {
		set.Members = append(set.Members, ha.MemberID(name))
	}
	return set, nil
}
