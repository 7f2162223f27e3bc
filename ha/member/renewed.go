// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// fileState is the path and the checksum of a file that the configuration refers to. The checksum
// is zero for a file that cannot be read.
type fileState struct {
	path string
	sum  [sha256.Size]byte
	err  error
}

const serverParameter = "server.parameters."

// files maps configuration keys to the paths of the certificates and secrets that a running member
// uses.
func (c *Config) files() map[string]string {
	all := map[string]string{"http.cert": c.HTTP.Cert, "http.key": c.HTTP.Key, "http.ca": c.HTTP.CA, "http.clientCA": c.HTTP.ClientCA}
	for key, s := range c.stores() {
		all[key+".tls.ca"] = s.TLS.CA
		all[key+".tls.cert"] = s.TLS.Cert
		all[key+".tls.key"] = s.TLS.Key
	}
	for key, s := range c.secrets() {
		if c.Setup.Reconcile || !strings.HasPrefix(key, "setup.restore.") {
			all[key] = s.File
		}
	}
	for _, name := range []string{"sslrootcert", "sslcert", "sslkey", "sslcrl"} {
		if path := c.Replication.Params[name]; filepath.IsAbs(path) {
			all["replication.params."+name] = path
		}
	}
	for name, path := range c.Server.Parameters {
		if strings.HasPrefix(name, "ssl_") && strings.HasSuffix(name, "_file") && path != "" {
			if !filepath.IsAbs(path) {
				path = filepath.Join(c.DataDir, path)
			}
			all[serverParameter+name] = path
		}
	}
	maps.DeleteFunc(all, func(_, path string) bool { return path == "" })
	return all
}

// stores returns the stores of a configuration by key.
func (c *Config) stores() map[string]*Store {
	all := map[string]*Store{"store": &c.Store}
	if c.Partner != nil && c.Partner.Store != nil {
		all["partner.store"] = c.Partner.Store
	}
	return all
}

// fileStates reads the files of a configuration. It skips pipes, which a read would drain.
func (c *Config) fileStates() map[string]fileState {
	states := map[string]fileState{}
	for key, path := range c.files() {
		text, err := readRegularFile(path, maxPEM)
		state := fileState{path: path, err: err}
		if err == nil {
			state.sum = sha256.Sum256(text)
		}
		states[key] = state
	}
	return states
}

// renew is the part of a reload that handles changed file contents, as opposed to changed keys.
func (m *Member) renew(ctx context.Context, c *Config, done *Reloaded) []error {
	reloaded := slices.Contains(done.Changed, "server.parameters")
	errs := m.renewFiles(c, done)
	if slices.Contains(done.Changed, passwordKey) {
		if password, err := c.newPassword(c.Replication.Password); err == nil {
			c.ring.Configure(password)
		} else { // the file has changed again
			errs = append(errs, c.origin.problem(passwordKey, "%v", err))
		}
	}
	if !reloaded {
		errs = append(errs, m.reloadServer(ctx, c, done))
	}
	reported := slices.ContainsFunc(errs, func(err error) bool {
		var p *Problem
		return errors.As(err, &p) && p.Key == "http.ca"
	})
	if m.asker != nil && !reported {
		errs = append(errs, m.asker.load(c))
	}
	if s, _ := m.node.Cluster(); s.Settings.FailSafe && c.managerAddress() != m.address {
		done.Restart = append(done.Restart, "http.listen") // the other members still contact the old address
	}
	return errs
}

// renewFiles finds the keys whose files have new contents, and records them in the reload's result.
// It returns an error for each file that has become unusable. The caller must hold m.reloads.
func (m *Member) renewFiles(c *Config, done *Reloaded) []error {
	var errs []error
	states := c.fileStates()
	for _, key := range slices.Sorted(maps.Keys(states)) {
		old, now := m.files[key], states[key]
		if old.path != now.path || old.sum == now.sum {
			continue
		}
		if isReconciled(key) && !c.Setup.Reconcile {
			if now.err == nil { // the file may be deleted once the role exists
				done.Ignored = append(done.Ignored, key)
			}
			continue
		}
		if now.err == nil {
			now.err = c.checkFile(key)
		}
		name, ofServer := strings.CutPrefix(key, serverParameter)
		switch {
		case now.err != nil:
			errs = append(errs, c.origin.problem(key, "cannot use the new file; keeping the old contents: %v", now.err))
			states[key] = old
		case c.readAtStart(key):
			done.Restart = append(done.Restart, key)
			states[key] = old // keep the old state, so that every reload reports the change until a restart
		case ofServer && !c.product().reloadsCertificates:
			done.Waiting = append(done.Waiting, name)
		default:
			done.Changed = append(done.Changed, key)
		}
	}
	m.files = states
	return errs
}

// readAtStart reports whether the file for a configuration key is read only at manager startup.
func (c *Config) readAtStart(key string) bool {
	store, isCA := strings.CutSuffix(key, ".tls.ca")
	embeddedCA := isCA && c.stores()[store].Embedded != nil
	return embeddedCA || strings.HasSuffix(key, ".embedded.secret") || strings.HasSuffix(key, ".embedded.acceptedSecret")
}

// checkFile returns an error if the file for a configuration key is unusable.
func (c *Config) checkFile(key string) error {
	if secret, ok := c.secrets()[key]; ok && secret == c.Replication.Password {
		_, err := c.newPassword(c.Replication.Password)
		return err
	}
	if secret, ok := c.secrets()[key]; ok {
		_, err := secret.Read()
		return err
	}
	for prefix, s := range c.stores() {
		if strings.HasPrefix(key, prefix+".tls.") {
			_, err := s.TLS.client()
			return err
		}
	}
	files := c.files()
	switch key {
	case "http.ca", "http.clientCA":
		_, err := readCAs(files[key])
		return err
	case "http.cert", "http.key":
		_, err := readKeyPair(c.HTTP.Cert, c.HTTP.Key)
		return err
	case serverParameter + "ssl_cert_file", serverParameter + "ssl_key_file":
		// The server accepts some formats that Go cannot read, such as an encrypted key.
		_, err := readKeyPair(files[serverParameter+"ssl_cert_file"], files[serverParameter+"ssl_key_file"])
		if errors.Is(err, errKeyMismatch) {
			return err
		}
	}
	return nil
}

// reloadServer makes PostgreSQL read its certificates again, even if no parameter has changed.
// This is done at every reload, because the certificates may be configured outside the member file.
func (m *Member) reloadServer(ctx context.Context, c *Config, done *Reloaded) error {
	if !c.product().reloadsCertificates || !m.inCharge() {
		return nil
	}
	const timeout = 10 * time.Second // the engine may be busy with a copy for hours
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	waiting, err := m.parameters.SetParameters(ctx, c.ownParameters())
	if err == nil {
		done.Waiting = waiting
		m.checkNextStart(ctx)
		return nil
	}
	ofServer := func(key string) bool { return strings.HasPrefix(key, serverParameter) }
	if !slices.ContainsFunc(done.Changed, ofServer) {
		m.log.Warn("cannot reload the server; if its certificates were renewed, reload again", zap.Error(err))
		return nil
	}
	done.Changed = slices.DeleteFunc(done.Changed, ofServer)
	return fmt.Errorf("cannot reload the server, which keeps its old certificates: %w", err)
}

// checkNextStart logs an error if the running server would not start again. After a reload, the
// server itself only logs that a renewed certificate does not match its key, and keeps the old pair.
func (m *Member) checkNextStart(ctx context.Context) {
	if checker, ok := m.engine.(ha.RestartChecker); ok {
		if err := checker.CheckRestart(ctx); errors.Is(err, ha.ErrWouldNotStart) {
			m.log.Error("the server keeps its earlier settings and certificates; fix the cause and reload again", zap.Error(err))
		}
	}
}
