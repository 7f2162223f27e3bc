// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package roles_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/engine/roles"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/server"
)

func FuzzMatches(f *testing.F) {
	const password = "Ｐass_word1" // SASLprep changes the first letter
	scram, err := postgres.PasswordVerifier(password)
	gauss, gaussErr := server.EncodePassword("app", password)
	if err != nil || gaussErr != nil {
		f.Fatalf("cannot create the verifiers: %v, %v", err, gaussErr)
	}
	for _, verifier := range []string{scram, gauss, "md5a9cc16a79d19010cd0726ff9f02c0b63"} {
		if right, wrong := roles.Matches(verifier, "app", password), roles.Matches(verifier, "app", "other"); !right || wrong {
			f.Errorf("%s matches its password: %v, and another: %v", verifier, right, wrong)
		}
		f.Add(verifier[:len(verifier)/2])
	}
	f.Add("")
	f.Fuzz(func(t *testing.T, verifier string) {
		if roles.Matches(verifier, "app", "unknown to the fuzzer") {
			t.Errorf("%q matches an unrelated password", verifier)
		}
	})
}
