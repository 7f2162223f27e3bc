// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
	certs "github.com/gausskit/gausskit/internal/network/certificate"
)

// The files that TLS adds to the directory of the secrets.
const (
	authorityName    = "authority.pem"
	monitorTokenName = "monitor-token"
	storeSecretName  = "store-secret"
)

// secretsDir is the directory in which [Init] keeps the secrets of a member file.
type secretsDir struct {
	path  string
	owner atomicfile.Owner
	// source is the host that generates the secrets, or "" for this one.
	source  string
	created []string
}

func secretsBeside(file string) *secretsDir {
	return &secretsDir{path: filepath.Join(filepath.Dir(file), "secrets")}
}

func (d *secretsDir) file(name string) string { return filepath.Join(d.path, name) }

// caFile returns the authority's certificate, which is outside the directory so that clients can read it.
func (d *secretsDir) caFile() string { return filepath.Join(filepath.Dir(d.path), "cluster-ca.crt") }

func randomSecret() (string, error) { return certs.NewPassword(), nil }

// provide generates a secret if it is missing, and makes it private to the server's user.
func (d *secretsDir) provide(path string, generate func() (string, error)) error {
	_, err := Secret{File: path}.Read()
	if errors.Is(err, fs.ErrNotExist) {
		err = d.create(path, generate)
	}
	if err != nil {
		return err
	}
	if err := d.pin(path, func(pinned string) error { return makePrivate(pinned, 0o600, d.owner) }); err != nil {
		return err
	}
	return makePrivate(d.path, 0o700, d.owner)
}

// pin calls f with a path to a file in the directory that the server's user cannot redirect to a directory of another user.
func (d *secretsDir) pin(path string, f func(pinned string) error) error {
	info, err := os.Stat(d.path)
	if err != nil {
		return err
	} else if !privilege.Controls(d.owner, filepath.Dir(d.path)) {
		return f(path)
	}
	uid := 0 // as after root has copied the directory from another host
	if atomicfile.OwnerOf(info).UID != 0 {
		uid = d.owner.UID
	}
	return privilege.PinOwned(d.path, uid, func(dir string) error { return f(filepath.Join(dir, filepath.Base(path))) })
}

func (d *secretsDir) create(path string, generate func() (string, error)) error {
	if d.source != "" {
		return fmt.Errorf("%s is missing; all members need the same secrets, so run gausskit init on %s first, with the same options, "+
			"and copy the directory %s from there to this host", path, d.source, d.path)
	}
	text, err := generate()
	if err == nil {
		err = engine.MakeDir(d.path, d.owner)
	}
	if err != nil {
		return err
	}
	d.created = append(d.created, path)
	return d.pin(path, func(pinned string) error { return atomicfile.Write(pinned, []byte(text+"\n"), 0o600, d.owner) })
}

// provideTLS adds the authority, its public certificate and the read-only token.
func (d *secretsDir) provideTLS(c *Config) error {
	if err := d.provideAuthority(c, d.file(authorityName)); err != nil {
		return err
	}
	return d.provide(d.file(monitorTokenName), randomSecret)
}

// provideAuthority adds the authority at a path in the directory, and its public certificate.
func (d *secretsDir) provideAuthority(c *Config, path string) error {
	public, publicErr := readPEM(d.caFile())
	foreign := fmt.Errorf("%s belongs to an authority that is not in %s; copy that file from another member, or delete the certificate to start over",
		d.caFile(), path)
	err := d.provide(path, func() (string, error) {
		if publicErr == nil {
			return "", foreign
		}
		authority, err := certs.NewHostAuthority(c.Cluster, time.Now())
		return string(bytes.TrimSpace(authority.PEM())), err
	})
	if err != nil {
		return err
	}
	authority, err := readAuthority(path)
	switch missing := errors.Is(publicErr, fs.ErrNotExist); {
	case err != nil:
	case missing && c.Engine == OpenGauss: // gsql rejects a file that others can read
		err = atomicfile.Write(d.caFile(), authority.Cert, 0o600, d.owner)
	case missing:
		err = atomicfile.Write(d.caFile(), authority.Cert, 0o644, atomicfile.Owner{})
	case !bytes.Contains(public.Cert, authority.Cert):
		err = cmp.Or(publicErr, foreign)
	}
	return err
}

// provideAll adds the secrets that a file from [Init] refers to.
func (d *secretsDir) provideAll(c *Config) error {
	if c.TLS.enabled() {
		if err := d.provideTLS(c); err != nil {
			return err
		}
	} else if _, err := os.Lstat(d.file(authorityName)); err == nil {
		return fmt.Errorf("the secrets in %s belong to a cluster with TLS; add --tls, as on the other hosts", d.path)
	}
	store, _ := c.storeSecret(&c.Store, "store")
	all := []Secret{c.Replication.Password, c.HTTP.Clients[0].Token, store}
	for _, role := range c.Setup.Roles {
		all = append(all, role.Password)
	}
	for _, s := range all {
		if err := d.provide(s.File, randomSecret); err != nil {
			return err
		}
	}
	return nil
}

// InitSecrets adds the files that [InitOptions].TLS creates to the host of an existing member file, and
// returns the secrets that were missing. It changes neither the member file nor the content of any other
// file. If the embedded store uses the replication password, its separate secret begins as a copy of that
// password, so the store's certificates stay the same.
func InitSecrets(path string) (created []string, err error) {
	c, err := Load(path)
	if err != nil {
		return nil, err
	}
	if c.Witness {
		return nil, c.origin.problem("witness", "a witness needs no certificate, because the store has its own")
	}
	as, err := c.host().account()
	if err == nil {
		path, err = filepath.Abs(path)
	}
	d := secretsBeside(path)
	d.owner = as.Owner
	if err == nil {
		err = d.provideTLS(&c)
	}
	secret, _ := c.storeSecret(&c.Store, "store")
	separates := secret == c.Replication.Password || secret.File == d.file(storeSecretName)
	if err == nil && separates && c.UsesEmbeddedStore() && c.Store.TLS == (TLS{}) {
		err = d.provide(d.file(storeSecretName), secret.Read)
	}
	if err != nil {
		return nil, fmt.Errorf("member: init: %w", err)
	}
	return d.created, nil
}

// makePrivate sets the owner and mode of a file or directory. It leaves a symbolic link and its
// target unchanged, even if the link appears during the call.
func makePrivate(path string, mode fs.FileMode, owner atomicfile.Owner) error {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if errors.Is(err, syscall.ELOOP) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil && info.Mode().Perm() != mode {
		err = f.Chmod(mode)
	}
	if err != nil || !owner.Set || atomicfile.OwnerOf(info) == owner {
		return err
	}
	return f.Chown(owner.UID, owner.GID)
}
