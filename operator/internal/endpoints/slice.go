// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package endpoints

import (
	"context"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"

	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// Route is where a cluster's Services lead.
type Route struct {
	Term    uint64
	Primary string   // an IP address
	Readers []string // the standbys' IP addresses, or the primary's if no standby serves reads
}

func routeOf(s route.Status) Route {
	r := Route{Term: s.Term, Primary: hostOf(s.Primary)}
	for _, standby := range s.Standbys {
		r.Readers = append(r.Readers, hostOf(standby))
	}
	slices.Sort(r.Readers)
	if len(r.Readers) == 0 {
		r.Readers = []string{r.Primary}
	}
	return r
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // the router returns the addresses that it was given
	return host
}

func (r Route) equal(other Route) bool {
	return r.Term == other.Term && r.Primary == other.Primary && slices.Equal(r.Readers, other.Readers)
}

// Slices reads and writes the EndpointSlices of one namespace. The generated clients would link all
// of Kubernetes' types into every member's Pod.
type Slices struct {
	client    rest.Interface
	namespace string
}

// NewSlices returns a client. It does not connect.
func NewSlices(cfg *rest.Config, namespace string) (Slices, error) {
	scheme := runtime.NewScheme()
	if err := discoveryv1.AddToScheme(scheme); err != nil {
		return Slices{}, err
	}
	cfg = rest.CopyConfig(cfg)
	cfg.APIPath = "/apis"
	cfg.GroupVersion = &discoveryv1.SchemeGroupVersion
	cfg.QPS = -1
	cfg.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	client, err := rest.RESTClientFor(cfg)
	return Slices{client, namespace}, err
}

func (s Slices) request(verb, name string) *rest.Request {
	return s.client.Verb(verb).Namespace(s.namespace).Resource("endpointslices").Name(name)
}

// Addresses returns the addresses in a slice.
func Addresses(slice *discoveryv1.EndpointSlice) (all []string) {
	for _, e := range slice.Endpoints {
		all = append(all, e.Addresses...)
	}
	return all
}

// Fill makes a slice lead to the given Pods of its namespace. Load balancers and service meshes need the reference and the node.
func Fill(slice *discoveryv1.EndpointSlice, term uint64, pods []podfs.Peer) {
	metav1.SetMetaDataAnnotation(&slice.ObjectMeta, podfs.TermAnnotation, strconv.FormatUint(term, 10))
	slice.Endpoints = nil
	for _, p := range pods {
		e := discoveryv1.Endpoint{
			Addresses: []string{p.PodIP}, Conditions: discoveryv1.EndpointConditions{Ready: new(true)},
			TargetRef: &corev1.ObjectReference{Kind: "Pod", Namespace: slice.Namespace, Name: p.Name},
		}
		if p.Node != "" {
			e.NodeName = &p.Node
		}
		slice.Endpoints = append(slice.Endpoints, e)
	}
}

// point replaces a slice's addresses in one compare-and-swap. A former primary cannot undo the write
// of its successor, which has a higher term. Terms start again after the store has been emptied, so a
// lower term wins if isOnlyPrimary confirms it after the slice has been read.
func point(ctx context.Context, s Slices, name string, term uint64, pods []podfs.Peer, isOnlyPrimary func(context.Context) bool) error {
	for {
		var slice discoveryv1.EndpointSlice
		if err := s.request("GET", name).Do(ctx).Into(&slice); err != nil {
			return fmt.Errorf("read EndpointSlice %s: %w", name, err)
		}
		written, _ := strconv.ParseUint(slice.Annotations[podfs.TermAnnotation], 10, 64) // a new slice has none
		before := slice.DeepCopy()
		delete(slice.Annotations, podfs.RepairedAnnotation)
		Fill(&slice, term, pods)
		if reflect.DeepEqual(before, &slice) {
			return nil
		}
		if written > term && !isOnlyPrimary(ctx) {
			return fmt.Errorf("EndpointSlice %s was written in term %d, which is later than this member's term %d", name, written, term)
		}
		switch err := s.request("PUT", name).Body(&slice).Do(ctx).Error(); {
		case err == nil:
			return nil
		case !apierrors.IsConflict(err):
			return fmt.Errorf("write EndpointSlice %s: %w", name, err)
		}
	}
}
