// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package endpoints

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"

	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/gausskit/gausskit/operator/internal/kubelab"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

func TestTheHighestTermWins(t *testing.T) {
	lab := kubelab.ForTest(t, kubelab.Options{APIOnly: true})
	ctx, admin := t.Context(), lab.Client().DiscoveryV1().EndpointSlices("default")
	if _, err := admin.Create(ctx, &discoveryv1.EndpointSlice{ObjectMeta: metav1.ObjectMeta{Name: "rw"}, AddressType: "IPv4"}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	client, err := NewSlices(lab.Config(), "default")
	if err != nil {
		t.Fatal(err)
	}
	write := func(term uint64, isOnlyPrimary bool) error {
		return point(ctx, client, "rw", term, []podfs.Peer{{Name: "m", PodIP: fmt.Sprint("192.0.2.", term)}}, func(context.Context) bool { return isOnlyPrimary })
	}
	check := func(when, want string) {
		if slice, err := admin.Get(ctx, "rw", metav1.GetOptions{}); err != nil || !slices.Equal(Addresses(slice), []string{want}) {
			t.Errorf("%s, the slice is %v (%v), want %s", when, slice, err, want)
		}
	}
	var primaries sync.WaitGroup
	for term := range uint64(20) {
		primaries.Go(func() { _ = write(term+1, false) }) // the lower terms may fail
	}
	primaries.Wait()
	check("after concurrent writes", "192.0.2.20")
	if err := write(19, false); err == nil {
		t.Error("a write of an earlier term succeeded, want an error")
	}
	if err := write(1, true); err != nil {
		t.Errorf("a write of the only primary after the terms have started again = %v, want success", err)
	}
	check("after that write", "192.0.2.1")
}
