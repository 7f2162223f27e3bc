// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// check is a kind of health check, as used by load balancers and supervisors.
type check uint8

const (
	checkPrimary check = iota
	checkStandbyLeader
	checkLeader // primary or main standby
	checkReplica
	checkReadOnly // replica or leader
	checkSync
	checkReadOnlySync
	checkAsync
	checkHealth
	checkLiveness
	checkReadiness
)

// checkPaths maps paths to checks. The paths are the same as Patroni's.
func checkPaths() map[string]check {
	return map[string]check{
		"/primary": checkPrimary, "/master": checkPrimary, "/read-write": checkPrimary,
		"/leader":         checkLeader,
		"/standby-leader": checkStandbyLeader, "/standby_leader": checkStandbyLeader,
		"/replica":   checkReplica,
		"/read-only": checkReadOnly,
		"/sync":      checkSync, "/synchronous": checkSync, "/quorum": checkSync,
		"/read-only-sync": checkReadOnlySync, "/read-only-synchronous": checkReadOnlySync, "/read-only-quorum": checkReadOnlySync,
		"/async": checkAsync, "/asynchronous": checkAsync,
		"/health": checkHealth, "/liveness": checkLiveness, "/readiness": checkReadiness,
	}
}

// HealthAnswer is the response to a health check. The status is 200 if the check passes and 503 if
// it fails. Only GET returns this body; HEAD and OPTIONS return just the status.
type HealthAnswer struct {
	OK     bool        `json:"ok"`
	Why    string      `json:"why,omitempty"` // why the check failed
	Member ha.MemberID `json:"member,omitempty"`
	Role   ha.Role     `json:"role"`
	State  ha.State    `json:"state"`
}

// limits are the parameters of a check.
type limits struct {
	lag     ha.Bytes // valid if hasLag is set
	hasLag  bool
	written bool   // mode=write: measure received WAL instead of replayed WAL
	state   string // replication_state
	store   bool   // the embedded store node must be ready too
	tags    map[string]string
}

const streaming = "streaming"

// readLimits parses the parameters of a check. An unknown parameter is an error, because the caller
// expects it to have an effect.
func readLimits(rawQuery string) (limits, error) {
	l := limits{tags: map[string]string{}}
	query, err := url.ParseQuery(rawQuery)
	if err != nil {
		return l, fmt.Errorf("cannot parse the query: %w", err)
	}
	for name, values := range query {
		value := values[0]
		if len(values) > 1 {
			return l, fmt.Errorf("%s is given %d times", name, len(values))
		}
		switch tag, isTag := strings.CutPrefix(name, "tag_"); {
		case isTag:
			l.tags[tag] = value
		case name == "store" && (value == "true" || value == "false"):
			l.store = value == "true"
		case name == "store":
			return l, fmt.Errorf("store=%s: want true or false", value)
		case name == "lag":
			lag, ok := parseLag(value)
			if !ok {
				return l, fmt.Errorf("lag=%s: want a number of bytes, optionally followed by kB, MB, GB or TB", value)
			}
			l.lag, l.hasLag = lag, true
		case name == "mode" && (value == "apply" || value == "write"):
			l.written = value == "write"
		case name == "mode":
			return l, fmt.Errorf("mode=%s: want apply or write", value)
		case name == "replication_state" && (value == streaming || value == "in archive recovery"):
			l.state = value
		case name == "replication_state":
			return l, fmt.Errorf("replication_state=%s: want streaming", value)
		default:
			return l, fmt.Errorf("unknown health check parameter %s; valid: lag, mode, replication_state, store and tag_NAME", name)
		}
	}
	return l, nil
}

// parseLag reads a size as Patroni does: the number may have a fraction, and the unit may be TB.
func parseLag(text string) (ha.Bytes, bool) {
	text = strings.TrimSpace(text)
	if lag, err := ha.ParseBytes(text); err == nil {
		return lag, true
	}
	number := strings.TrimRight(text, "BGKMTik")
	unit, err := ha.ParseBytes("1" + text[len(number):])
	if suffix := text[len(number):]; suffix == "TB" || suffix == "TiB" {
		unit, err = 1024*ha.GiB, nil
	}
	n, nerr := strconv.ParseFloat(strings.TrimSpace(number), 64)
	lag := math.Round(n * float64(unit))
	if inRange := lag >= 0 && lag < math.MaxInt64; err != nil || nerr != nil || !inRange {
		return 0, false
	}
	return ha.Bytes(lag), true
}

// canonicalCheck rewrites a health check request to use the registered path, if the request's path
// has a trailing slash or is "*". It returns other requests as they are.
func canonicalCheck(r *http.Request) *http.Request {
	path, slash := strings.CutSuffix(r.URL.Path, "/")
	if path == "*" {
		path = "/"
	} else if !slash {
		return r
	} else if _, isCheck := checkPaths()[path]; !isCheck {
		return r
	}
	r = r.Clone(r.Context())
	r.URL.Path = path
	r.URL.RawPath = ""
	r.RequestURI = path
	return r
}

// member holds a node's local status and the age of that status.
type member struct {
	ha.LocalStatus
	ago   time.Duration
	hangs bool
}

// acceptsWrites reports whether a load balancer should send writes to the member.
func (s *member) acceptsWrites() bool { return s.TakesWrites || (s.ObservedPrimary && !s.hangs) }

// evaluate evaluates a check, and returns why it fails, or "" if it passes. It is a pure function.
func evaluate(c check, s *member, l *limits, tags map[string]string) string {
	mainStandby := s.Role == ha.RoleMainStandby && s.Primary == s.Member && s.Answers
	leads := s.acceptsWrites() || mainStandby
	replica := func() string { return evaluateReplica(s, l, tags) }
	switch c {
	case checkLiveness:
		if s.hangs {
			return fmt.Sprintf("its manager has been unresponsive for %v", s.ago)
		}
		return ""
	case checkPrimary:
		if s.acceptsWrites() {
			return ""
		}
		return "does not accept writes"
	case checkStandbyLeader:
		if mainStandby && !s.hangs {
			return ""
		}
		return "is not the main standby of a standby cluster"
	case checkLeader:
		if leads {
			return ""
		}
		return "is not the leader"
	case checkHealth:
		if s.hangs {
			return evaluate(checkLiveness, s, l, tags)
		}
		if !s.Answers {
			return "its server does not answer"
		}
		return ""
	case checkReadiness:
		if leads {
			return ""
		}
		return evaluateReady(s, l)
	case checkReadOnly, checkReadOnlySync:
		if leads && !s.hangs {
			return evaluateTags(l, tags)
		}
	}
	if why := replica(); why != "" {
		return why
	}
	switch {
	case (c == checkSync || c == checkReadOnlySync) && !s.Sync:
		return "is not a synchronous standby"
	case c == checkAsync && s.Sync:
		return "is a synchronous standby"
	}
	return ""
}

// evaluateReplica returns why a member cannot serve reads as a standby, or "".
func evaluateReplica(s *member, l *limits, tags map[string]string) string {
	standbys := []ha.Role{ha.RoleStandby, ha.RoleCascade}
	stall, stalled := s.Warnings.Get(ha.AlarmNotStreaming)
	switch {
	case s.hangs:
		return fmt.Sprintf("its manager has been unresponsive for %v", s.ago)
	case !s.Answers:
		return "its server does not answer"
	case !slices.Contains(standbys, s.Role):
		return "is not a standby"
	case s.State == ha.StateRebuilding, s.State == ha.StateFenced: // its rows may not be the cluster's
		return "is " + s.State.String()
	case stalled:
		return stall.Text
	case s.Downtime:
		return "is in downtime"
	case tags["noloadbalance"] == "true":
		return "is tagged noloadbalance"
	case l.state == streaming && !s.Streaming, l.state != "" && l.state != streaming && s.Streaming:
		return "replication is not " + l.state
	}
	if why := evaluateLag(s, l); why != "" {
		return why
	}
	return evaluateTags(l, tags)
}

// evaluateLag checks a standby's lag against the limit in the health check.
func evaluateLag(s *member, l *limits) string {
	at := s.Applied
	if l.written || at == 0 {
		at = s.LSN
	}
	if behind := at.Behind(s.Newest); l.hasLag && behind > l.lag {
		return fmt.Sprintf("is %v behind, more than %v", behind, l.lag)
	}
	return ""
}

// evaluateReady returns the reason why a standby does not count as caught up.
func evaluateReady(s *member, l *limits) string {
	switch {
	case s.hangs:
		return fmt.Sprintf("its manager has been unresponsive for %v", s.ago)
	case !s.Answers:
		return "its server does not answer"
	case !s.Streaming:
		return "is not streaming"
	}
	return evaluateLag(s, l)
}

func evaluateTags(l *limits, tags map[string]string) string {
	for name, want := range l.tags {
		if has, ok := tags[name]; !ok || has != want {
			return fmt.Sprintf("its tag %s is not %s", name, want)
		}
	}
	return ""
}

// serveCheck answers a check from memory. It never waits for the store, the server or the node.
func (h *Handler) serveCheck(c check) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if h.cfg.Node == nil {
			if c != checkLiveness {
				http.Error(w, "this server does not run a member", http.StatusNotFound)
			}
			return
		}
		l, err := readLimits(r.URL.RawQuery)
		if l.store && c != checkReadiness {
			err = errors.New("the parameter store applies only to /readiness")
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		s := member{LocalStatus: h.cfg.Node.Status()}
		s.ago, s.hangs = h.cfg.Node.Pulse()
		if c == checkReadiness && !l.hasLag {
			l.lag, l.hasLag = h.maxLag(), true
		}
		why := evaluate(c, &s, &l, h.cfg.Tags)
		if why == "" && l.store && h.cfg.StoreProblem != nil {
			why = h.cfg.StoreProblem()
		}
		status := http.StatusOK
		if why != "" {
			status = http.StatusServiceUnavailable
		}
		if r.Method != http.MethodGet {
			w.WriteHeader(status)
			return
		}
		httpkit.WriteJSON(w, status, HealthAnswer{OK: why == "", Why: why, Member: s.Member, Role: s.Role, State: s.State})
	}
}

// maxLag is the lag limit of the readiness check when the request has none.
func (h *Handler) maxLag() ha.Bytes {
	c, _ := h.cfg.Node.Cluster()
	return c.Settings.WithDefaults().MaxLag
}
