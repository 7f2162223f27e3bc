// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

// Action is one member's part of a step. Every action can be repeated.
type Action string

// The actions. The last five run scripts, and need the primary.
const (
	Inspect   Action = "inspect"
	Check     Action = "check" // changes nothing
	SetPin    Action = "pin"
	Repair    Action = "repair" // brings older catalogs to the version From
	Prepare   Action = "prepare"
	Convert   Action = "convert"
	Unconvert Action = "unconvert"
	Unprepare Action = "unprepare"
)

// Span has the catalog versions before and after an upgrade.
type Span struct {
	From int `json:"from,omitempty"`
	To   int `json:"to,omitempty"`
}

// Request is sent to an engine as JSON.
type Request struct {
	Action Action `json:"action"`
	Span
	Pin Pin `json:"pin,omitzero"` // for SetPin
}

// Release describes installed programs.
type Release struct {
	Build   string `json:"build"`   // such as "openGauss 6.0.1 build 84c20a90"
	Catalog int    `json:"catalog"` // 0 if the programs do not report it
}

// State is an engine's answer to every request.
type State struct {
	Pin       Pin       `json:"pin,omitzero"`
	Installed []Release `json:"installed"`         // server.programs, and then server.upgradePrograms
	Next      Release   `json:"next"`              // what a start would run
	Running   string    `json:"running,omitempty"` // the server's build; empty if it does not answer
	Working   int       `json:"working,omitempty"` // working_version_num() in a new session

	Scripts  string   `json:"scripts,omitempty"`  // after Check: see [Scripts.Digest]
	Outdated []string `json:"outdated,omitempty"` // after Check on the primary: the databases that need Repair
	Notes    []string `json:"notes,omitempty"`    // after Check on the primary
	End      uint64   `json:"end,omitempty"`      // after scripts: the end of the WAL
}

// FollowsPin reports whether new sessions get the programs and the working version of the pin.
func (s State) FollowsPin() bool { return s.Running == s.Next.Build && s.Working == s.Pin.Working }
