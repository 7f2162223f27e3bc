// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hadrkey_test

import (
	"encoding/hex"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/hadrkey"
)

// TestKnownKeys uses key files that were generated without this package, in the format of the real
// files.
func TestKnownKeys(t *testing.T) {
	c, err := hex.DecodeString("1c9b44de2027bbc2e96e069c4ed3736700101112131415161718191a1b1c1d1e1f00202122232425262728292a2b2c2d2e2f0000cee5bb99")
	if err != nil {
		t.Fatal(err)
	}
	r, err := hex.DecodeString("000102030405060708090a0b0c0d0e0f0000000055ce1a75")
	if err != nil {
		t.Fatal(err)
	}
	const value = "/BtRY3fEgWCTjLSodlNwxp/7XFdDtvZk5Y2vUgpdvB0wMTIzNDU2Nzg5Ojs8PT4/AAECAwQFBgcICQoLDA0ODw=="
	if text, err := hadrkey.Decrypt(c, r, value); err != nil || text != "dr_user|oracle_4U" {
		t.Errorf("Decrypt of the known value = %q, %v; want the user and password", text, err)
	}
	r[3]++
	if _, err := hadrkey.Decrypt(c, r, value); err == nil {
		t.Error("Decrypt accepts a damaged key file")
	}
}

func TestGeneratedKeysRoundTrip(t *testing.T) {
	c, r, err := hadrkey.Generate()
	if err != nil {
		t.Fatal(err)
	}
	value, err := hadrkey.Encrypt(c, r, "dr_user|oracle_4U")
	if err != nil || len(value) != 88 {
		t.Fatalf("Encrypt = %q, %v; want 88 characters", value, err)
	}
	if text, err := hadrkey.Decrypt(c, r, value); err != nil || text != "dr_user|oracle_4U" {
		t.Errorf("Decrypt = %q, %v; want the text that was encrypted", text, err)
	}
}
