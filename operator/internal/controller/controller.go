// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/objects"
)

// The intervals between passes that no event causes.
const (
	idleInterval  = 30 * time.Second // for the lag, certificates and the users' Secrets
	busyInterval  = 2 * time.Second
	retryInterval = 100 * time.Millisecond // after a write that the cache has yet to show
)

// Config configures the operator.
type Config struct {
	Image       string   // the operator's own image, which the members' Pods use too
	PullSecrets []string // the Secrets with which they pull it
	Namespace   string   // empty for all namespaces
	Health      string   // the address for health checks, or "0"
	Metrics     string   // the address for metrics, or "0"
}

// Scheme returns the types that the operator uses.
func Scheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	types := runtime.NewSchemeBuilder(api.AddToScheme, appsv1.AddToScheme, corev1.AddToScheme,
		discoveryv1.AddToScheme, policyv1.AddToScheme, rbacv1.AddToScheme, storagev1.AddToScheme)
	return scheme, types.AddToScheme(scheme)
}

// Owned returns the kinds of objects that the operator creates for a cluster.
func Owned() []client.Object {
	return []client.Object{
		&corev1.Pod{}, &corev1.PersistentVolumeClaim{}, &corev1.Service{}, &corev1.Secret{}, &corev1.ServiceAccount{},
		&discoveryv1.EndpointSlice{}, &policyv1.PodDisruptionBudget{}, &rbacv1.Role{}, &rbacv1.RoleBinding{}, &appsv1.Deployment{},
	}
}

// Run runs the operator until ctx is done. There is no leader election, because renewing its lease would
// be the only write of an idle operator. If two operators overlap, they choose the same steps, and the
// disruption budget and the store each admit only one at a time.
func Run(ctx context.Context, server *rest.Config, cfg Config) error {
	if cfg.Image == "" {
		return errors.New("operator: the name of its own image is not set")
	}
	scheme, err := Scheme()
	if err != nil {
		return err
	}
	ours, err := labels.Parse(objects.ClusterLabel)
	if err != nil {
		return err
	}
	cached := cache.Options{
		DefaultLabelSelector: ours, DefaultTransform: cache.TransformStripManagedFields(),
		ByObject: map[client.Object]cache.ByObject{&api.Cluster{}: {Label: labels.Everything()}},
	}
	if cfg.Namespace != "" {
		cached.DefaultNamespaces = map[string]cache.Config{cfg.Namespace: {}}
	}
	m, err := manager.New(server, manager.Options{
		Scheme:                 scheme,
		Cache:                  cached,
		HealthProbeBindAddress: cfg.Health,
		Metrics:                metrics.Options{BindAddress: cfg.Metrics},
	})
	if err != nil {
		return fmt.Errorf("operator: %w", err)
	}
	r := &reconciler{client: m.GetClient(), live: m.GetAPIReader(), events: m.GetEventRecorder("gausskit"), image: cfg.Image, pullSecrets: cfg.PullSecrets}
	defer r.sessions.closeAll()
	if err := m.AddHealthzCheck("ping", healthz.Ping); err != nil {
		return fmt.Errorf("operator: %w", err)
	}
	if err := r.register(m); err != nil {
		return fmt.Errorf("operator: %w", err)
	}
	return m.Start(ctx)
}

type reconciler struct {
	client      client.Client // reads from the cache, which has only objects with the cluster label
	live        client.Reader
	events      events.EventRecorder
	image       string
	pullSecrets []string
	sessions    sessions
}

func (r *reconciler) register(m manager.Manager) error {
	byLabel := handler.EnqueueRequestsFromMapFunc(func(_ context.Context, o client.Object) []reconcile.Request {
		return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetLabels()[objects.ClusterLabel]}}}
	})
	byStore := source.Func(func(_ context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
		r.sessions.wake = func(key types.NamespacedName) { queue.Add(reconcile.Request{NamespacedName: key}) }
		return nil
	})
	b := builder.ControllerManagedBy(m).
		For(&api.Cluster{}, builder.WithPredicates(predicate.Or[client.Object](predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{}))).
		WatchesRawSource(byStore).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: 8, SkipNameValidation: new(true),
			RateLimiter: workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](retryInterval, idleInterval),
		})
	for _, kind := range Owned() {
		b = b.Watches(kind, byLabel)
	}
	return b.Complete(r)
}

// Reconcile runs one pass.
func (r *reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	c := &api.Cluster{}
	if err := r.client.Get(ctx, request.NamespacedName, c); client.IgnoreNotFound(err) != nil {
		return reconcile.Result{}, err
	} else if err != nil || c.DeletionTimestamp != nil {
		r.sessions.close(request.NamespacedName)
		return reconcile.Result{}, nil
	}
	p := &pass{reconciler: r, cluster: c, before: *c.Status.DeepCopy(), now: time.Now(), session: r.sessions.of(request.NamespacedName, c.UID)}
	p.seen = map[string]time.Time{}
	defer func() { p.session.endPass(p.isActive()) }()
	err := p.run(ctx)
	if isStale(err) {
		return reconcile.Result{RequeueAfter: retryInterval}, nil
	}
	if err != nil && !errors.Is(err, errRecorded) {
		p.fail(reasonFailed, err)
	}
	switch statusErr := p.report(ctx); {
	case isStale(statusErr) || errors.Is(err, errRecorded):
		return reconcile.Result{RequeueAfter: retryInterval}, nil
	case err != nil || statusErr != nil:
		return reconcile.Result{}, errors.Join(err, statusErr)
	case p.isActive() || p.unsettled:
		return reconcile.Result{RequeueAfter: busyInterval}, nil
	}
	return reconcile.Result{RequeueAfter: idleInterval}, nil
}

var (
	// errRecorded ends a pass that has changed status.database. The next pass acts on the saved value.
	errRecorded = errors.New("the status must be saved first")
	// errStale ends a pass whose cache lacks an object that an earlier pass has created.
	errStale = errors.New("the cache is out of date")
)

func isStale(err error) bool { return apierrors.IsConflict(err) || errors.Is(err, errStale) }
