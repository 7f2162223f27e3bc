// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"net"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

// Draft returns the configuration that [Init] would write to an absolute path on this host, and changes nothing.
// It does not need the secrets, the server's user or a running cluster. With StandbyOf, Members
// must therefore list the members of the first site. StorageTrial is ignored.
func Draft(path string, o InitOptions) (Config, error) {
	if o.StandbyOf != "" {
		return draftStandby(path, o)
	}
	f, err := o.plan(secretsBeside(path))
	if err != nil {
		return Config{}, &Problem{Text: err.Error()}
	}
	if f.isWitness() {
		return parseUnwritten(path, []byte(f.witnessText(f.self.Name, f.storeSecretFile(), f.witnessDir())))
	}
	return parseUnwritten(path, []byte(f.text()))
}

// witnessDir returns the directory of a witness's store node.
func (f *initFile) witnessDir() string {
	return filepath.Clean(cmp.Or(f.DataDir, DefaultDataDir)) + ".store"
}

func draftStandby(path string, o InitOptions) (Config, error) {
	source, err := Load(o.StandbyOf)
	if err != nil {
		return Config{}, err
	}
	s, _, err := newStandbySite(source, o, secretsBeside(path))
	if err != nil {
		return Config{}, &Problem{Text: err.Error()}
	}
	_, port := splitAddress(source.Address)
	for _, text := range o.Members {
		p, err := control.ParsePeer(text)
		if err != nil {
			return Config{}, &Problem{Text: err.Error()}
		}
		s.servers = append(s.servers, net.JoinHostPort(p.Host, strconv.Itoa(port)))
	}
	slices.Sort(s.servers)
	return s.config(), nil
}
