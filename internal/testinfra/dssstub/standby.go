// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssstub

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/host/freeport"
)

// StartStandby is like [Real.Start], but creates two instances on one volume and returns the
// standby. It runs gausskit agents in place of the openGauss cluster manager (CM). Stopping the
// returned server stops both instances.
func (r Real) StartStandby(dir, group string) (*Server, error) {
	ports, err := freeport.Take(2)
	if err != nil {
		return nil, err
	}
	key, release, err := reserveKey()
	if err != nil {
		return nil, err
	}
	homes := []string{filepath.Join(dir, "0"), filepath.Join(dir, "1")}
	if err := r.makeGroup(dir, homes, group, key, ports, "DSS_CM_SO_NAME="+filepath.Base(r.CM)+"\n"); err != nil {
		release()
		return nil, err
	}
	ended, err := serveCM(homes)
	if err != nil {
		release()
		return nil, err
	}
	var servers []*Server
	for _, home := range homes {
		libraries := r.Library + ":" + filepath.Dir(r.CM)
		env := append(r.env(home), "LD_LIBRARY_PATH="+libraries, "GAUSSHOME="+home, "GAUSSLOG="+home)
		servers = append(servers, r.server(home, env))
	}
	master, standby := servers[0], servers[1]
	standby.also = func() {
		master.End()
		ended()
		release()
	}
	if err := errors.Join(master.Restart(), standby.Restart()); err != nil {
		standby.End()
		return nil, err
	}
	return standby, nil
}

// serveCM registers an instance and starts a CM agent for each home directory. The returned
// function stops the agents.
func serveCM(homes []string) (func(), error) {
	store := memory.New()
	serving, stop := context.WithCancel(context.Background())
	var served []chan error
	end := func() {
		stop()
		for _, s := range served {
			<-s // ignore the result, because the test is over
		}
		_ = store.Close()
	}
	group, err := cmagent.NewGroup(store, "test", cmagent.ResourceDSS)
	for id, home := range homes {
		if err != nil {
			break
		}
		var agent *cmagent.Agent
		path := cmagent.SocketPath(home)
		err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.MkdirAll(filepath.Join(home, "cm"), 0o700),
			group.Admit(serving, cmagent.Instance{Node: uint32(id), CMInstance: 20001 + uint32(id), ID: uint32(id), Status: cmagent.StatusOnline}))
		if err == nil {
			agent, err = cmagent.Listen(cmagent.Config{Path: path, Instances: []cmagent.Local{{Group: group, ID: uint32(id)}}})
		}
		if err == nil {
			done := make(chan error, 1)
			served = append(served, done)
			go func() { done <- agent.Serve(serving) }()
		}
	}
	if err != nil {
		end()
		return nil, fmt.Errorf("dssstub: agents: %w", err)
	}
	return end, nil
}
