// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// The keys of a Secret with the credentials for S3.
const (
	accessKey = "AWS_ACCESS_KEY_ID"
	secretKey = "AWS_SECRET_ACCESS_KEY"
)

// restoreRepository returns the repository that the spec restores from, or nil.
func restoreRepository(c *api.Cluster) *api.Repository {
	switch r := c.Spec.Restore; {
	case r == nil || r.ClaimName != "":
		return nil
	case r.Repository == nil && c.Spec.BackupRepository != nil:
		return &c.Spec.BackupRepository.Repository
	default:
		return r.Repository
	}
}

// RestoreHash returns a hash of what the spec restores, and of the repository in which the cluster may already have backups.
func RestoreHash(c *api.Cluster) string {
	if b := c.Spec.BackupRepository; b != nil {
		return Hash(c.Spec.Restore, b.Repository)
	}
	return Hash(c.Spec.Restore)
}

// RepositoryImports returns the files that the spec's repositories need. Only a new cluster restores.
func RepositoryImports(c *api.Cluster, isNew bool) (list []Import) {
	add := func(prefix string, s3 *api.S3) {
		if s3 == nil {
			return
		}
		list = append(list, Import{s3.SecretName, accessKey, prefix + accessKey}, Import{s3.SecretName, secretKey, prefix + secretKey})
		if s3.CASecret != "" {
			list = append(list, Import{s3.CASecret, podfs.Authority, prefix + podfs.Authority})
		}
	}
	if b := c.Spec.BackupRepository; b != nil {
		add(backupFiles, b.S3)
	}
	if r := restoreRepository(c); r != nil && isNew {
		add(restoreFiles, r.S3)
	}
	return list
}

// repository adds the namespace to the location, so that a copy of a namespace never writes to its original's archive.
func repository(r *api.Repository, namespace, prefix string) member.Repository {
	result := member.Repository{Location: strings.TrimRight(r.Location, "/") + "/" + namespace}
	if s3 := r.S3; s3 != nil {
		result.S3 = member.S3{
			Endpoint:   s3.Endpoint,
			Region:     s3.Region,
			Addressing: s3.Addressing,
			AccessKey:  file(prefix + accessKey),
			SecretKey:  file(prefix + secretKey),
		}
		if s3.CASecret != "" {
			result.S3.CA = file(prefix + podfs.Authority).File
		}
	}
	return result
}

func backupRepository(c *api.Cluster) member.BackupRepository {
	b := c.Spec.BackupRepository
	r := repository(&b.Repository, c.Namespace, backupFiles)
	return member.BackupRepository{Location: r.Location, S3: r.S3, Retention: b.Retention, Full: b.Full, Incremental: b.Incremental, Verify: b.Verify}
}

// RepositoryDirectory returns the directory that the members' repository needs, or "" if it needs none.
func RepositoryDirectory(c *api.Cluster) string {
	if b := c.Spec.BackupRepository; b == nil || b.S3 != nil {
		return ""
	}
	return backupRepository(c).Location
}

// checkCredentials keeps a member file from naming a file that does not exist.
func checkCredentials(c *api.Cluster, files map[string][]byte) error {
	for _, i := range RepositoryImports(c, false) {
		if files[i.File] == nil {
			return fmt.Errorf("backupRepository needs the key %s of Secret %s", i.Key, i.Secret)
		}
	}
	return nil
}

func repositoryRestore(c *api.Cluster) member.Restore {
	r := c.Spec.Restore
	return member.Restore{
		Cluster: cmp.Or(r.Cluster, c.Name), Archive: r.Archive, Backup: r.Backup,
		Repository: repository(restoreRepository(c), cmp.Or(r.ClusterNamespace, c.Namespace), restoreFiles),
	}
}

// probeRepositories has the probe look for the backup tool. For a new cluster it also lists the backups under that cluster's
// name. A running cluster's image does not wait for the repository.
func probeRepositories(pod *corev1.Pod, c *api.Cluster, isNew bool) error {
	main, hasOwn := &pod.Spec.Containers[0], c.Spec.BackupRepository != nil
	if hasOwn || (isNew && restoreRepository(c) != nil) {
		main.Command = append(main.Command, "-backup-tool")
	}
	if dir := RepositoryDirectory(c); dir != "" {
		main.Command = append(main.Command, "-directory="+dir)
	}
	if !hasOwn || !isNew {
		return nil
	}
	cfg := member.Config{
		Cluster: c.Name, Name: Probe, Address: databaseAddress("127.0.0.1"), DataDir: path.Join(podfs.Tools, "data"),
		Replication:      member.Replication{Password: member.Secret{File: podfs.Passwd}}, // required, and not used
		BackupRepository: backupRepository(c),
	}
	if c.Spec.Engine == api.OpenGauss {
		cfg.Engine = member.OpenGauss
	}
	text, err := json.Marshal(cfg)
	main.Command = append(main.Command, "-member="+string(text))
	files := &corev1.ProjectedVolumeSource{DefaultMode: new(int32(0o440))}
	for _, i := range RepositoryImports(c, false) {
		secret := &corev1.SecretProjection{LocalObjectReference: corev1.LocalObjectReference{Name: i.Secret}, Items: []corev1.KeyToPath{{Key: i.Key, Path: i.File}}}
		files.Sources = append(files.Sources, corev1.VolumeProjection{Secret: secret})
	}
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: "config", VolumeSource: corev1.VolumeSource{Projected: files}})
	main.VolumeMounts = append(main.VolumeMounts,
		corev1.VolumeMount{Name: "config", MountPath: podfs.Config, ReadOnly: true}, corev1.VolumeMount{Name: "tools", SubPath: "tmp", MountPath: "/tmp"})
	return err
}
