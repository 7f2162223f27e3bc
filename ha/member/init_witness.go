// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// checkWitness refuses a witness that would not keep the store running after the loss of a member.
func (o *InitOptions) checkWitness() error {
	switch {
	case o.Witness == "":
	case len(o.Etcd) > 0:
		return errors.New("a witness votes in the embedded store, so it cannot be combined with an external etcd")
	case len(o.Members) < 2:
		return errors.New("a witness needs at least two members with a database")
	}
	return nil
}

// storePeers returns the members and the witness.
func (o *InitOptions) storePeers() []string {
	if o.Witness == "" {
		return o.Members
	}
	return append(slices.Clone(o.Members), o.Witness)
}

func (f *initFile) isWitness() bool { return !slices.Contains(f.peers, f.self) }

// witnessText returns the file of a witness. The secret is a name in the directory of the secrets.
func (f *initFile) witnessText(name, secret, storeDir string) string {
	return fmt.Sprintf("cluster: %s\nname: %s\nwitness: true\nstore:\n  embedded:\n    peers: [%s]\n    secret: %s\n    dir: %s\n",
		scalars(f.Cluster), scalars(name), scalars(f.storePeers()...), f.secret(secret), scalars(storeDir))
}

// storeSecretFile returns the name of the store's secret in the directory of the secrets.
func (f *initFile) storeSecretFile() string {
	if f.TLS {
		return storeSecretName
	}
	return "replication-password"
}

// writeWitness writes the file of a host that has no database, and of the secrets needs only that of the store.
func (f *initFile) writeWitness(path string) (Config, error) {
	secret := f.storeSecretFile()
	if _, err := os.Lstat(f.secrets.file(storeSecretName)); err == nil { // the members use it, even if --tls is missing here
		secret = storeSecretName
	}
	storeDir := f.witnessDir()
	text := []byte(fileHeading + "\n" + f.witnessText(f.self.Name, secret, storeDir))
	c, err := parseUnwritten(path, text)
	if err != nil {
		return Config{}, err
	}
	secret = f.secrets.file(secret)
	if _, err := os.Lstat(secret); errors.Is(err, fs.ErrNotExist) {
		return Config{}, fmt.Errorf("member: init: %s is missing; the witness needs the members' secret, so write the member file on %s first, "+
			"and copy its %s to that path", secret, f.secrets.source, filepath.Base(secret))
	}
	as, err := witnessAccount(f.Engine)
	f.secrets.owner = as.Owner
	if err == nil {
		err = f.secrets.provide(secret, randomSecret)
	}
	if err == nil {
		err = makeStateDir(filepath.Dir(storeDir), as.Owner)
	}
	if err == nil {
		err = atomicfile.Write(path, text, 0o644, atomicfile.Owner{})
	}
	if err != nil {
		return Config{}, fmt.Errorf("member: init: %w", err)
	}
	return c, nil
}

// witnessAccount returns the user of the service gausskit-member, which no database has created on a witness's host.
func witnessAccount(kind EngineKind) (engine.Account, error) {
	users := []string{"postgres", "omm", "nobody"}
	if kind == OpenGauss {
		users = []string{"omm", "postgres", "nobody"}
	}
	as, err := engine.FindAccount("", "a witness", users...)
	if err == nil && as.User != nil && as.Name == "nobody" {
		err = errors.New("the service gausskit-member runs as the user postgres, which does not exist; create it with: useradd --system postgres")
	}
	return as, err
}
