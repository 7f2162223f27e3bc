// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dms

// Role is the role of an instance in reforms. The numbers are those of the library (dms_role_t in
// dms_api.h).
type Role uint8

// The roles of an instance. The library never reports RoleUnknown: every instance other than the
// reformer has RolePartner.
const (
	RoleUnknown  Role = iota // not known
	RoleReformer             // leads reforms; it holds CM's lock, and is or will be the primary
	RolePartner              // follows the reformer
)

var roleWords = words{ // read-only
	RoleUnknown:  {"unknown"},
	RoleReformer: {"reformer"},
	RolePartner:  {"partner"},
}

// ParseRole parses a role as [Role.String] or the library writes it. Letter case
// does not matter. The error wraps [ErrFormat].
func ParseRole(s string) (Role, error) { return parseWord[Role](roleWords, "role", s) }

// String returns the name, for example "reformer".
func (r Role) String() string { return roleWords.name("Role", int(r)) }

// MarshalText implements [encoding.TextMarshaler] and returns the name.
func (r Role) MarshalText() ([]byte, error) { return roleWords.marshal("role", int(r)) }

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseRole].
func (r *Role) UnmarshalText(text []byte) error {
	return unmarshalWord(r, roleWords, "role", text)
}

// Status is an instance's progress in joining the cluster. The numbers are those of the library
// (dms_status_t in dms_api.h).
type Status uint8

// The statuses.
const (
	StatusOut    Status = iota // the instance does not take part in the cluster
	StatusJoin                 // the instance is waiting for a reform to admit it
	StatusReform               // a reform is admitting the instance
	StatusIn                   // the instance is a member
)

var statusWords = words{ // read-only
	StatusOut:    {"out"},
	StatusJoin:   {"join"},
	StatusReform: {"reform"},
	StatusIn:     {"in"},
}

// ParseStatus parses a status by its name. The match is case-insensitive. The
// error wraps [ErrFormat].
func ParseStatus(s string) (Status, error) { return parseWord[Status](statusWords, "status", s) }

// String returns the name, for example "join".
func (s Status) String() string { return statusWords.name("Status", int(s)) }

// MarshalText implements [encoding.TextMarshaler] and returns the name.
func (s Status) MarshalText() ([]byte, error) { return statusWords.marshal("status", int(s)) }

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseStatus].
func (s *Status) UnmarshalText(text []byte) error {
	return unmarshalWord(s, statusWords, "status", text)
}

// MemberStatus is the status of an instance according to CM. The values match the status codes in
// CM's instance list.
type MemberStatus uint8

// The statuses.
const (
	MemberUnknown MemberStatus = iota // unknown; blocks any reform from starting
	MemberOnline                      // running
	MemberOffline                     // not running; no reform starts until the instance leaves the membership
)

var memberStatusWords = words{ // read-only
	MemberUnknown: {"unknown"},
	MemberOnline:  {"online"},
	MemberOffline: {"offline"},
}

// ParseMemberStatus parses a status by its name. The match is case-insensitive.
// The error wraps [ErrFormat].
func ParseMemberStatus(s string) (MemberStatus, error) {
	return parseWord[MemberStatus](memberStatusWords, "member status", s)
}

// String returns the name, for example "online".
func (m MemberStatus) String() string { return memberStatusWords.name("MemberStatus", int(m)) }

// MarshalText implements [encoding.TextMarshaler] and returns the name.
func (m MemberStatus) MarshalText() ([]byte, error) {
	return memberStatusWords.marshal("member status", int(m))
}

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseMemberStatus].
func (m *MemberStatus) UnmarshalText(text []byte) error {
	return unmarshalWord(m, memberStatusWords, "member status", text)
}

// Phase is the last completed part of a reform. The numbers are those of the library
// (reform_phase_t in dms_api.h). openGauss does not use phases.
type Phase uint8

// The phases.
const (
	PhaseStart           Phase = iota // nothing is completed yet
	PhaseAfterDRCAccess               // the directory of pages and locks can be used
	PhaseAfterRecovery                // the log is replayed
	PhaseAfterTxnDeposit              // another instance has taken over the transactions of lost instances
	PhaseBeforeRollback               // the transactions of lost instances are about to be rolled back
	PhaseEnd                          // the reform is complete
)

var phaseWords = words{ // read-only
	PhaseStart:           {"start", "DMS_PHASE_START"},
	PhaseAfterDRCAccess:  {"after-drc-access", "DMS_PHASE_AFTER_DRC_ACCESS"},
	PhaseAfterRecovery:   {"after-recovery", "DMS_PHASE_AFTER_RECOVERY"},
	PhaseAfterTxnDeposit: {"after-txn-deposit", "DMS_PHASE_AFTER_TXN_DEPOSIT"},
	PhaseBeforeRollback:  {"before-rollback", "DMS_PHASE_BEFORE_ROLLBACK"},
	PhaseEnd:             {"end", "DMS_PHASE_END"},
}

// ParsePhase parses a phase by its name. The match is case-insensitive. The error
// wraps [ErrFormat].
func ParsePhase(s string) (Phase, error) { return parseWord[Phase](phaseWords, "phase", s) }

// String returns the name, for example "after-drc-access".
func (p Phase) String() string { return phaseWords.name("Phase", int(p)) }

// MarshalText implements [encoding.TextMarshaler] and returns the name.
func (p Phase) MarshalText() ([]byte, error) { return phaseWords.marshal("phase", int(p)) }

// UnmarshalText implements [encoding.TextUnmarshaler] using [ParsePhase].
func (p *Phase) UnmarshalText(text []byte) error {
	return unmarshalWord(p, phaseWords, "phase", text)
}

// Progress is the state of a reform (REFORM_STATUS in dms_info.c).
type Progress uint8

// The states.
const (
	ProgressWaiting  Progress = iota // no reform has run yet
	ProgressRunning                  // a reform is in progress
	ProgressFinished                 // the reform has ended, successfully or not
)

var progressWords = words{ // read-only
	ProgressWaiting:  {"waiting"},
	ProgressRunning:  {"running"},
	ProgressFinished: {"finished"},
}

// ParseProgress parses a state as the library writes it. Letter case does not
// matter. The error wraps [ErrFormat].
func ParseProgress(s string) (Progress, error) {
	return parseWord[Progress](progressWords, "progress", s)
}

// String returns the name, for example "running".
func (p Progress) String() string { return progressWords.name("Progress", int(p)) }

// MarshalText implements [encoding.TextMarshaler] and returns the name.
func (p Progress) MarshalText() ([]byte, error) { return progressWords.marshal("progress", int(p)) }

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseProgress].
func (p *Progress) UnmarshalText(text []byte) error {
	return unmarshalWord(p, progressWords, "progress", text)
}

// Action is what a reform did to an instance
// (pgstatfuncs.cpp, query_node_reform_info).
type Action uint8

// The actions.
const (
	ActionUnknown Action = iota // not reported by the server
	ActionStable                // stayed a member
	ActionJoined                // became a member
	ActionRemoved               // is no longer a member
)

var actionWords = words{ // read-only
	ActionUnknown: {"unknown", "", "-"},
	ActionStable:  {"stable"},
	ActionJoined:  {"joined", "join in"},
	ActionRemoved: {"removed", "kick off"},
}

// ParseAction parses an action as the server writes it. "" and "-" are unknown.
// The match is case-insensitive. The error wraps [ErrFormat].
func ParseAction(s string) (Action, error) { return parseWord[Action](actionWords, "action", s) }

// String returns the name, for example "stable".
func (a Action) String() string { return actionWords.name("Action", int(a)) }

// MarshalText implements [encoding.TextMarshaler] and returns the name.
func (a Action) MarshalText() ([]byte, error) { return actionWords.marshal("action", int(a)) }

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseAction].
func (a *Action) UnmarshalText(text []byte) error {
	return unmarshalWord(a, actionWords, "action", text)
}
