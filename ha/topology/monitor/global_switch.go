// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
)

// keySwitch holds the globalSwitch. Releases that do not know the key ignore it.
const keySwitch = "switch"

// globalSwitch disables automatic recovery for all clusters, including those that are added later.
// Every instance also has it in memory, so it can be written again if the store is emptied.
type globalSwitch struct {
	Version  int64     `json:"version"` // as in record
	Disabled bool      `json:"disabled"`
	Actor    string    `json:"actor"`
	Since    time.Time `json:"since"`
}

// SetGlobalRecovery disables automatic recovery for all clusters, or lets each cluster's own setting
// apply again. Operations that have begun continue, and a former primary is still fenced.
func (c *Client) SetGlobalRecovery(ctx context.Context, enabled bool) error {
	return c.send(ctx, command{Kind: "global-recovery", Edit: Edit{Recovery: map[bool]Switch{true: On, false: Off}[enabled]}})
}

// GlobalRecovery reports whether automatic recovery is enabled; see [Client.SetGlobalRecovery].
func (c *Client) GlobalRecovery(ctx context.Context) (enabled bool, err error) {
	s, err := loadSwitch(ctx, c.store)
	return !s.Disabled, err
}

func loadSwitch(ctx context.Context, store dcs.Store) (globalSwitch, error) {
	snapshot, err := store.Load(ctx, keySwitch)
	return parseSwitch(snapshot), err
}

// parseSwitch reads the switch from a snapshot of the store. An unreadable value disables recovery,
// until an operator enables it.
func parseSwitch(snapshot dcs.Snapshot) (s globalSwitch) {
	e, found := snapshot.Get(keySwitch)
	if found && json.Unmarshal(e.Value, &s) != nil {
		s = globalSwitch{Version: time.Now().UnixNano(), Disabled: true, Actor: "an unreadable record in the store", Since: time.Now()}
	}
	return s
}

// adoptSwitch keeps the newer of s and the switch in memory, and returns it.
func (m *Monitor) adoptSwitch(s globalSwitch) globalSwitch {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s.Version > m.global.Version {
		m.global = s
	}
	return m.global
}

// followSwitch loads the changes that the active instance makes.
func (m *Monitor) followSwitch(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for update := range m.cfg.Store.Watch(ctx, keySwitch) {
		if errors.Is(update.Err, dcs.ErrWentBack) || errors.Is(update.Err, dcs.ErrClosed) {
			cancel()
		}
		m.adoptSwitch(parseSwitch(update.Snapshot))
	}
}

// restoreSwitch reads the switch at the start of a term, and writes it back if the store has lost it.
func (m *Monitor) restoreSwitch(t *term) error {
	stored, err := loadSwitch(t.ctx, t.store)
	if s := m.adoptSwitch(stored); err == nil && s.Version > stored.Version {
		return t.saveSwitch(s)
	}
	return err
}

func (t *term) saveSwitch(s globalSwitch) error {
	value, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return t.commit(dcs.Op{Key: keySwitch, Value: value})
}

// setSwitch executes a global-recovery command.
func (m *Monitor) setSwitch(t *term, cmd command) error {
	m.switching.Lock()
	defer m.switching.Unlock()
	was, now := m.adoptSwitch(globalSwitch{}), time.Now()
	s := globalSwitch{Version: max(was.Version+1, now.UnixNano()), Disabled: cmd.Edit.Recovery == Off, Actor: cmd.Actor, Since: now}
	if err := t.saveSwitch(s); err != nil {
		return fmt.Errorf("cannot save the global recovery setting: %w", err)
	}
	m.adoptSwitch(s)
	if s.Disabled == was.Disabled {
		return nil
	}
	verb := map[bool]string{true: "disabled", false: "enabled"}[s.Disabled]
	m.log.Info(verb+" automatic recovery globally", zap.String("actor", cmd.Actor))
	for _, c := range m.all() { // each cluster's next poll saves the entry
		c.mu.Lock()
		c.audit(cmd.Actor, "edit", "", "%s automatic recovery globally", verb)
		c.mu.Unlock()
	}
	return nil
}

// globallyDisabled returns who has disabled automatic recovery and how to enable it, or "" if it is
// not disabled.
func (m *Monitor) globallyDisabled() string {
	s := m.adoptSwitch(globalSwitch{})
	if !s.Disabled {
		return ""
	}
	return fmt.Sprintf("%s disabled recovery for all clusters at %s; GET /api/enable-global-recoveries enables it", s.Actor, s.Since.Format(time.DateTime))
}
