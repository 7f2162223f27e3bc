// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/guard"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/ha/watchdog"
	"github.com/gausskit/gausskit/internal/backup/setaside"
)

// NodeConfig converts a configuration to an [ha.Config]. The hooks run the configured programs. The
// watchdog is not set.
func NodeConfig(c *Config, e Engine, store dcs.Store, log *zap.Logger) ha.Config {
	cfg := ha.Config{
		Cluster: c.Cluster, Name: c.Name, Address: c.Address, Engine: e, Store: store, Tags: c.Tags, Settings: c.Settings, Source: c.StandbyOf,
		Shadow: c.Shadow, KeepServer: c.Server.KeepStandby, WatchdogMode: c.Watchdog.Mode, Logger: log,
		DrainTimeout: time.Duration(c.DrainTimeout),
	}
	backupLikely := len(c.Server.Copy.Run) > 0 || setaside.HasRun(c.journalDir())
	cfg.NoInit = backupLikely && !c.Setup.Create && !c.restores()
	cfg.NoInit = cfg.NoInit || c.Setup.Existing || (c.sharesStorage() && !c.restores())
	if shared, ok := e.(*sharedEngine); ok && shared.copy != nil {
		cfg.NoInit = !shared.copy.first
	}
	cfg.EmbeddedStore = c.UsesEmbeddedStore()
	cfg.Hook = hook(func() *Config { return c })
	cfg.Fencer = c.fencer(newFenceDevices(func() *Config { return c }))
	if p, ok := writeProbe(c, e); ok {
		cfg.Probes = []ha.Probe{p}
	}
	if at := c.managerAddress(); at != "" {
		members := new(asker)
		if err := members.load(c); err == nil {
			cfg.Pledges, cfg.ManagerAddress = members, at
		} else {
			logProblems(log, zap.WarnLevel, "fail-safe mode is unavailable: cannot set up connections to the other managers", err)
		}
	}
	return cfg
}

// WriteProbe is the action to take when test writes fail on a member's server.
type WriteProbe uint8

// The write probe's actions.
const (
	ProbeHandsOver WriteProbe = iota // hand over, if another member can be promoted
	ProbeTells                       // only raise an alarm
	ProbeOff                         // do not probe
)

var writeProbes = [...]string{"handOver", "tell", "off"} // read-only

// String returns the name that is used in the configuration.
func (w WriteProbe) String() string {
	if int(w) < len(writeProbes) {
		return writeProbes[w]
	}
	return fmt.Sprintf("write probe %d", w)
}

// MarshalText returns the same text as String.
func (w WriteProbe) MarshalText() ([]byte, error) {
	if int(w) >= len(writeProbes) {
		return nil, errors.New(w.String())
	}
	return []byte(writeProbes[w]), nil
}

// UnmarshalText parses the text of String, in any letter case.
func (w *WriteProbe) UnmarshalText(text []byte) error {
	for i, name := range writeProbes {
		if strings.EqualFold(name, string(text)) {
			*w = WriteProbe(i)
			return nil
		}
	}
	return fmt.Errorf("%q: want %s", text, strings.Join(writeProbes[:], ", "))
}

// writeProbe returns the probe, unless it is disabled. With DCF or shared storage, where the
// database chooses the primary, probeSwitchover hands over.
func writeProbe(c *Config, e Engine) (ha.Probe, bool) {
	var p ha.Probe
	switch e := e.(type) {
	case *postgres.Engine:
		p = e.WriteProbe(postgres.WriteProbeConfig{})
	case *opengauss.Engine:
		p = e.WriteProbe(opengauss.WriteProbeConfig{})
	case *sharedEngine:
		p = e.WriteProbe(opengauss.WriteProbeConfig{})
	}
	if p.Check == nil || c.Server.WriteProbe == ProbeOff {
		return ha.Probe{}, false
	}
	p.Uses = ha.ProbeTriggers
	if c.Server.WriteProbe == ProbeTells || c.Settings.Arbitration != ha.ArbitrationGrant {
		p.Uses = ha.ProbeVetoes
	}
	return p, true
}

// Stopper is an [ha.Watchdog] that can be closed. An armed watchdog stays armed after Close, for
// the next manager.
type Stopper interface {
	ha.Watchdog
	Close() error // releases the watchdog
}

var (
	_ Stopper = (*guard.Guard)(nil)
	_ Stopper = (*watchdog.Device)(nil)
)

// NewWatchdog returns the watchdog for a configuration. It uses the guard if [Config].Guard is set,
// and the host's watchdog device if one is configured. It can use both, and is nil if neither is
// configured. A platform without guard support is an error only if the watchdog mode is "required".
func NewWatchdog(c *Config, log *zap.Logger) (Stopper, error) {
	if c.Watchdog.Mode == ha.WatchdogOff || c.Settings.Arbitration != ha.ArbitrationGrant {
		return nil, nil
	}
	var device *watchdog.Device
	if c.Watchdog.Device != "" {
		var err error
		if device, err = watchdog.New(watchdog.Config{Path: c.Watchdog.Device}); err != nil {
			return nil, c.origin.problem("watchdog.device", "%v", err)
		}
	}
	if c.Guard == (guard.Command{}) {
		if device == nil {
			return nil, nil
		}
		return device, nil
	}
	cfg := guard.Config{Helper: c.Guard, DataDir: c.DataDir, RunDir: c.Server.RunDir}
	if device != nil {
		cfg.Device = device
	}
	dog, err := guard.New(cfg)
	switch {
	case err == nil:
		return dog, nil
	case errors.Is(err, guard.ErrUnsupported) && c.Watchdog.Mode != ha.WatchdogRequired:
		log.Warn("running without a guard process", zap.Error(err))
		if device != nil {
			return device, nil
		}
		return nil, nil
	}
	return nil, c.origin.problem("watchdog", "%v", err)
}
