// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx_test

import (
	"cmp"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

// TestConnectionStringsAreUnderstoodOrRefused verifies that credentials are never sent to an
// unintended server or included in an error.
func TestConnectionStringsAreUnderstoodOrRefused(t *testing.T) {
	const secret = "Qx7"
	for _, c := range []struct {
		text, password, host, refused string
	}{
		{text: "postgres://app:Word_Qx7@10.0.0.1:5432/orders", password: "Word_Qx7"},
		{text: "gaussdb://app:Word_Qx7@10.0.0.1:5432/orders?sslmode=disable", password: "Word_Qx7"},
		{text: "opengauss://app:Word_Qx7@10.0.0.1:5432/orders", password: "Word_Qx7"},
		{text: " POSTGRES://app:Word_Qx7@10.0.0.1:5432/orders\r\n", password: "Word_Qx7"},
		{text: "postgres://app:Word@Qx7@10.0.0.1:5432/orders", password: "Word@Qx7"},
		{text: "postgres://app:@Qx7@@10.0.0.1/orders?application_name=a@b", password: "@Qx7@"},
		{text: "postgres://app:Word%40Qx7@10.0.0.1?application_name=a@b", password: "Word@Qx7"},
		{text: "postgres://app:Word?Qx7@10.0.0.1/orders", password: "Word?Qx7"},
		{text: "postgres://app:Word#Qx7@10.0.0.1/orders", password: "Word#Qx7"},
		{text: "host=10.0.0.1 user=app password='Word @/Qx7' dbname=orders", password: "Word @/Qx7"},
		{text: "host=10.0.0.1 password=a://Qx7", password: "a://Qx7"},
		{text: "postgres://10.0.0.1:5432/a@b", refused: "%40"},
		{text: "postgres://app:Word/Qx7@10.0.0.1:5432/orders", refused: "%2F"},
		{text: "postgres://app:12/Qx7@10.0.0.1:5432/orders", refused: "%2F"},
		{text: "postgres://app:Word@a?Qx7@10.0.0.1/orders", refused: "%3F"},
		{text: "postgres://app:Word%Qx7@10.0.0.1/orders", refused: "%25"},
		{text: "jdbc:opengauss://10.0.0.1:5432/orders?user=app&password=Qx7", refused: "want postgres"},
		{text: "postgresql+psycopg2://app:Word_Qx7@10.0.0.1/orders", refused: "want postgres"},
		{text: "mysql://app:Word_Qx7@10.0.0.1/orders", refused: `scheme "mysql"`},
		{text: "app:Qx7@10.0.0.1/orders?sslmode=disable", refused: "keyword"},
		{text: "app/Qx7@//10.0.0.1:5432/orders", refused: ""},
		{text: "app:Qx7://x@10.0.0.1/orders", refused: "want postgres"},
		// Two special characters in one password.
		{text: "postgres://app:Word@Qx7/x9@10.0.0.1:5432/orders", refused: "%2F"},
		{text: "postgres://app:Word@Qx7?a=b@10.0.0.1/orders", refused: "%3F"},
		{text: "postgres://app:12/Qx7?a=b@10.0.0.1/orders", refused: "%2F"},
		{text: "postgres://app:Word Qx7@10.0.0.1/orders", refused: "%20"},
		{text: "postgres://app:Word?a=Qx7@10.0.0.1/orders", password: "Word?a=Qx7"},
		// The password in the query string.
		{text: "postgres://10.0.0.1:5432?user=app&password=Word@Qx7", password: "Word@Qx7"},
		{text: "postgres://?host=10.0.0.1&password=Word@Qx7/x", password: "Word@Qx7/x"},
		{text: "postgres://[::1]/orders?password=Word@Qx7", password: "Word@Qx7", host: "::1"},
		{text: "postgres:///orders?host=/run/a@b&password=Qx7", password: "Qx7", host: "/run/a@b"},
		{text: "postgres://10.0.0.1/orders?password=Word&Qx7", refused: "%26"},
		// Keyword lists of other drivers, and typos in keyword lists.
		{text: "Host=10.0.0.1;Port=5432;Username=app;Password=Qx7", refused: "another driver"},
		{text: "Server=10.0.0.1; Password=Qx7", refused: "another driver"},
		{text: "HOST=10.0.0.1 PASSWORD=Qx7", refused: "lower case"},
		{text: "hostaddr=10.0.0.1 password=Qx7", refused: "use host"},
		{text: "host=10.0.0.1;user=app;password=Qx7", refused: "a host contains"},
		{text: "host=10.0.0.1,user=app,password=Qx7", refused: "a host contains"},
		{text: "host=10.0.0.1\u00a0password=Qx7", refused: "ordinary spaces"},
		{text: "host=app:Qx7@10.0.0.1", refused: "a host contains"},
		{text: "host= password=Qx7", refused: "empty value"},
		{text: "host=10.0.0.1 user= password=Qx7", refused: "empty value"},
		{text: "DATABASE_URL=postgres://app:Qx7@10.0.0.1/orders", refused: "either a URL"},
		{text: "dbname=postgres://app:Qx7@10.0.0.1/orders", refused: "either a URL"},
		{text: "postgres://10.0.0.1/orders&password=Qx7", refused: "credentials appear"},
		{text: "host=10.0.0.1 user=me@corp password=Qx7 DateStyle=ISO app.peer=postgres://a:b@c options='-c app.password=x'", password: "Qx7"},
	} {
		cfg, err := gausspgx.ParseConfig(c.text)
		pool, perr := gausspgx.ParsePoolConfig(c.text)
		if (err == nil) != (perr == nil) {
			t.Errorf("%s: %v, and for a pool %v", c.text, err, perr)
		}
		if c.password == "" {
			if err == nil {
				t.Errorf("%s: host %q, parameters %v; want a refusal", c.text, cfg.Host, cfg.RuntimeParams)
			} else if !strings.Contains(err.Error(), c.refused) || strings.Contains(err.Error(), secret) {
				t.Errorf("%s: %v; want %q and no part of the password", c.text, err, c.refused)
			}
			continue
		}
		if err != nil {
			t.Errorf("the valid connection string %s is rejected: %v", c.text, err)
			continue
		}
		if cfg.Host != cmp.Or(c.host, "10.0.0.1") || cfg.Password != c.password || pool.ConnConfig.Password != c.password || len(cfg.Fallbacks) > 1 {
			t.Errorf("%s: host %q, password %q, want %q", c.text, cfg.Host, cfg.Password, c.password)
		}
	}
}

// TestPasswordCannotChangeTheHost tries URLs with every combination of three special characters in
// the password. Each URL must either resolve to the intended host or be rejected.
func TestPasswordCannotChangeTheHost(t *testing.T) {
	odd := []string{"", "@", "/", "?", "#", ":", "=", "&", ","}
	for i := range len(odd) * len(odd) * len(odd) {
		a, b, c := odd[i%len(odd)], odd[i/len(odd)%len(odd)], odd[i/len(odd)/len(odd)]
		password := "12" + a + "Qx7" + b + "Qx7" + c + "Qx7"
		text := "postgres://app:" + password + "@10.0.0.1/orders?sslmode=disable"
		if cfg, err := gausspgx.ParseConfig(text); err != nil {
			if strings.Contains(err.Error(), "Qx7") {
				t.Errorf("the error for %s contains part of the password: %v", text, err)
			}
		} else if cfg.Host != "10.0.0.1" || cfg.Password != password || cfg.Database != "orders" {
			t.Errorf("%s: host %q, password %q, database %q", text, cfg.Host, cfg.Password, cfg.Database)
		}
	}
}
