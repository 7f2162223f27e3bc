// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member/internal/poolsetup"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// planPool adds the keys of a member on shared storage, and describes the instances of all members.
func (f *initFile) planPool() error {
	if f.Engine != OpenGauss || f.DCF || f.Adopt != "" {
		return errors.New("shared storage needs the engine opengauss, and cannot be combined with DCF or an adoption")
	}
	if len(f.Volumes) > 2 {
		return fmt.Errorf("%d volumes: want one device for data, and optionally one for WAL", len(f.Volumes))
	}
	if !filepath.IsAbs(f.Programs) {
		return errors.New("shared storage needs the absolute path of openGauss's installation; pass --programs")
	}
	f.DataDir = filepath.Clean(cmp.Or(f.DataDir, DefaultDataDir))
	f.pool = &poolsetup.Pool{Name: f.Cluster, Volumes: f.Volumes, Programs: filepath.Clean(f.Programs), TLS: f.TLS, Options: f.DatabaseOptions}
	f.pool.TTL = timingProfiles()[f.Timing].WithDefaults().TTL
	f.pool.Clients, _ = netip.ParsePrefix(cmp.Or(ownSubnet(f.self.Host), f.self.Host+"/32")) // the loop checks the address
	for _, p := range f.peers {
		address, err := netip.ParseAddrPort(fmt.Sprintf("%s:%d", p.Host, cmp.Or(f.Port, 5432)))
		if err != nil || !address.Addr().Is4() {
			return fmt.Errorf("member %s=%s: shared storage needs an IPv4 address", p.Name, p.Host)
		}
		f.pool.Instances = append(f.pool.Instances, poolsetup.Instance{Address: address, DataDir: f.DataDir})
	}
	f.Programs = poolsetup.Home(f.DataDir)
	f.storage = []string{"dssHome: " + scalars(poolsetup.DSSHome(f.DataDir))}
	f.settings = []string{"arbitration: shared storage"}
	return nil
}

// createInstances runs this host's part of the plan for a pool. The progress is saved beside the member file.
func (f *initFile) createInstances(ctx context.Context, path string, c *Config, as engine.Account) error {
	if err := poolsetup.CheckPrograms(f.pool.Programs); err != nil {
		return err
	}
	cfg := c.opengauss()
	cfg.Home, cfg.Password = f.pool.Programs, "Unused_1"
	cfg.RootCert = "" // the manager creates that file
	e, err := opengauss.New(cfg)
	if err != nil {
		return err
	}
	f.pool.Release, f.pool.Account = e.ServerRelease(), as
	_ = e.Close() // the engine has not opened anything
	own, err := netip.ParseAddr(f.self.Host)
	if err != nil {
		return err
	}
	return f.pool.Create(ctx, own, filepath.Join(filepath.Dir(path), "storage.progress"), f.report)
}

// trialFiles returns the member files of a pool with two members in a directory. The third peer of their store is a witness.
func (o InitOptions) trialFiles(dir string, secrets *secretsDir) (files []*initFile, err error) {
	const host, portStep = "127.0.0.1", 100
	if len(o.Members)+len(o.Volumes)+len(o.Etcd) > 0 || o.Witness != "" {
		return nil, errors.New("a trial has its own members, volumes and store, so it takes none")
	}
	port := cmp.Or(o.Port, 5432)
	o.Volumes = []string{filepath.Join(dir, "volumes", "data"), filepath.Join(dir, "volumes", "log")}
	var peers []control.Peer
	for i, name := range []string{"m1", "m2", "witness"} {
		peers = append(peers, control.Peer{Name: name, Host: host, Port: control.DefaultPort + i*portStep})
		o.Members = append(o.Members, peers[i].String())
	}
	var instances []poolsetup.Instance
	for i, self := range peers[:2] {
		f := &initFile{InitOptions: o, secrets: secrets, peers: []control.Peer{self}, self: self, httpListen: fmt.Sprint(host, ":", 8008+i)}
		f.Port, f.DataDir = port+i*portStep, filepath.Join(dir, self.Name, "data")
		if f.timing, err = timingLines(o.Timing); err != nil {
			return nil, err
		}
		if err := f.planPool(); err != nil {
			return nil, err
		}
		if err := f.planCompatibility(); err != nil {
			return nil, err
		}
		f.storage = append(f.storage, "plainFiles: true", "fence: {run: ["+scalars(filepath.Join(dir, "fence"), dir)+"]}")
		instances = append(instances, f.pool.Instances...)
		files = append(files, f)
	}
	pool := files[0].pool
	pool.Instances = instances
	pool.Trial = true
	pool.Clients = netip.MustParsePrefix(host + "/32")
	return files, nil
}

// initTrial writes the files of a trial beside that of its first member, which it writes last.
func initTrial(ctx context.Context, path string, o InitOptions) (Config, error) {
	dir := filepath.Dir(path)
	files, err := o.trialFiles(dir, secretsBeside(path))
	if err != nil {
		return Config{}, &Problem{Text: err.Error()}
	}
	_, err = os.Lstat(filepath.Join(dir, "volumes"))
	if errors.Is(err, fs.ErrNotExist) && !isEmpty(dir) {
		return Config{}, fmt.Errorf("member: init: %s: %w; a trial needs an empty directory", dir, fs.ErrExist)
	}
	first := files[0]
	c, err := parseUnwritten(path, []byte(first.text()))
	if err != nil {
		return Config{}, err
	}
	as, err := c.installedAccount()
	for _, name := range []string{"volumes", "m1", "m2", "witness"} {
		if err == nil {
			err = engine.MakeDir(filepath.Join(dir, name), as.Owner)
		}
	}
	witness := first.witnessText("witness", first.storeSecretFile(), filepath.Join(dir, "witness", "store"))
	for _, file := range []struct {
		name, text string
		mode       fs.FileMode
	}{{"m2.yaml", files[1].text(), 0o644}, {"witness.yaml", witness, 0o644}, {"fence", poolsetup.TrialFence, 0o755}} {
		if err == nil {
			err = atomicfile.Write(filepath.Join(dir, file.name), []byte(file.text), file.mode, atomicfile.Owner{})
		}
	}
	if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	return first.write(ctx, path)
}
