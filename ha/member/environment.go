// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/internal/engine"
)

// readEnv reads the values of server.env. After an error, the result has those that are readable.
func readEnv[S ~string](h localHost) (map[string]S, error) {
	env := map[string]S{}
	var problems []*Problem
	for name, source := range h.env {
		value, err := source.Read()
		if err == nil {
			env[name] = S(value)
		} else if len(problems) <= maxProblems {
			problems = append(problems, h.origin.problem("server.env."+name, "%v", err))
		}
	}
	return env, joined(problems)
}

// environment checks server.env.
func (k *checker) environment() {
	for _, name := range slices.Sorted(maps.Keys(k.c.Server.Env)) {
		key, s := "server.env."+name, k.c.Server.Env[name]
		why := engine.VariableProblem(name, s.clear)
		k.add(why != "", key, "%s", why)
		k.add(s.File != "" && s.Env != "", key, "specify either a file or an environment variable, not both")
		k.add(s.File != "" && !filepath.IsAbs(s.File), key, "%q: want an absolute path", s.File)
	}
}

// backupServer is like findServer, with the whole environment of the server. Backup tools must behave the same
// whether the server or gausskit runs them.
func (h localHost) backupServer(ctx context.Context) (localServer, error) {
	env, err := readEnv[string](h)
	if err != nil {
		return localServer{}, err
	}
	s, err := h.findServer(ctx)
	s.env = engine.Environment(s.bin, s.account.HomeOr(h.runDir), append(s.env, engine.Variables(env)...)...)
	return s, err
}
