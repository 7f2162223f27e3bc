// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package keys

import (
	"encoding/json"
	"path"

	"github.com/gausskit/gausskit/ha/member"
)

// SecretsDir is the directory of the cluster's secrets on each host.
const SecretsDir = "/etc/gausskit/secrets"

// pathKeys lists the keys whose value is the path of a file that all hosts share.
var pathKeys = []string{"tls.authority", "tls.ca", "backupRepository.s3.ca", "setup.restore.repository.s3.ca", "store.tls.ca", "http.ca"} // read-only

// Files returns the secrets and the authorities that the configuration names, with a key that names each.
func (k Keys) Files() map[string]string {
	files := map[string]string{}
	k.MapFiles(func(key, file string) string {
		if files[file] == "" {
			files[file] = key
		}
		return file
	})
	return files
}

// MapFiles returns a copy in which each path of [Keys.Files] is replaced with the function's result.
func (k Keys) MapFiles(replace func(key, file string) string) Keys {
	out := Keys{}
	for _, key := range k.Names() {
		var value any
		_ = json.Unmarshal([]byte(k[key]), &value) // Set has encoded it
		if file, ok := value.(string); ok && Within(key, pathKeys...) {
			value = replace(key, file)
		}
		mapSecrets(value, func(file string) string { return replace(key, file) })
		out.Set(key, value)
	}
	return out
}

func mapSecrets(value any, replace func(file string) string) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			mapSecrets(item, replace)
		}
	case map[string]any:
		if file, ok := value["file"].(string); ok && len(value) == 1 {
			value["file"] = replace(file)
		}
		for _, below := range value {
			mapSecrets(below, replace)
		}
	}
}

// StoreSecret returns the file from which the embedded store derives its certificates.
func (k Keys) StoreSecret() string {
	if file := k.File("store.embedded.secret"); file != "" {
		return file
	}
	return k.File("replication.password")
}

// Directories returns the directories in which a member keeps its state. A witness has only the last.
func (k Keys) Directories() (data, run, store string) {
	data = k.Text("dataDir")
	run, store = k.Text("server.runDir"), k.Text("store.embedded.dir")
	if store == "" && data != "" {
		store = path.Clean(data) + ".store"
	}
	if k.Is("witness") {
		return "", "", store
	}
	if run == "" && data != "" {
		run = path.Clean(data) + ".run"
	}
	return data, run, store
}

// IsOpenGauss reports whether the member runs an openGauss server.
func (k Keys) IsOpenGauss() bool { return k.Text("engine") == member.OpenGauss.String() }
