// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"archive/tar"
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
)

// Image describes a container image.
type Image struct {
	// Name is the name that Pods use. Give it a tag other than latest, so that they do not pull it.
	Name       string
	Layers     []Layer
	Entrypoint []string
	Env        []string
	User       string
	// Archive is a file that a build tool has saved under Name. It replaces the layers and the settings.
	Archive string
	// Nodes are the nodes that receive the image; empty means all. Each unpacks its own copy.
	Nodes []string
}

// Layer maps absolute paths in an image to files. Parent directories are implied. A node receives
// and unpacks a layer only once, if the layers before it are the same too.
type Layer map[string]File

// File is an entry of a [Layer]. All files belong to root.
type File struct {
	// Source is a file on the host to copy. Symbolic links are followed.
	Source string
	// Content is the content of a file without Source.
	Content string
	// Link makes the entry a symbolic link with this target.
	Link string
	// Dir makes the entry a directory.
	Dir bool
	// Mode has the permission bits. The default is 0755 for directories and programs, otherwise 0644.
	Mode int64
}

// BinaryImage returns an image with only a static program, which is its entry point. The program
// is in the root directory under its own name, and runs as user 65532.
func BinaryImage(name, binary string) Image {
	target := "/" + filepath.Base(binary)
	return Image{Name: name, Layers: []Layer{{target: {Source: binary}}}, Entrypoint: []string{target}, User: "65532:65532"}
}

// Import builds images and loads them on their nodes, replacing images of the same names. A killed
// node loads them when it restarts.
func (l *Lab) Import(ctx context.Context, images ...Image) error {
	if err := l.checkNamespaces(); err != nil {
		return fmt.Errorf("kubelab: import images: %w", err)
	}
	var written []writtenLayer
	for _, image := range images {
		stored, err := l.store(image, &written)
		if err != nil {
			return fmt.Errorf("kubelab: build %s: %w", image.Name, err)
		}
		var g errgroup.Group
		for _, node := range allNodes() {
			if _, err := l.nodeProc(node); err == nil {
				g.Go(func() error { return l.load(ctx, node, stored) })
			}
		}
		if err := g.Wait(); err != nil {
			return fmt.Errorf("kubelab: %w", err)
		}
	}
	return nil
}

// descriptor refers to a blob, as in the OCI image specification.
type descriptor struct {
	MediaType   string            `json:"mediaType"`
	Digest      string            `json:"digest"`
	Size        int64             `json:"size"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

func (d descriptor) hex() string { return strings.TrimPrefix(d.Digest, "sha256:") }

// storedImage is an image whose blobs are in the lab's directory.
type storedImage struct {
	Name, Archive    string
	Nodes            []string
	Manifest, Config descriptor
	Layers           []descriptor
}

// qualified returns the name under which the container runtime looks for an image.
func qualified(name string) string {
	if !strings.ContainsAny(path.Base(name), ":@") {
		name += ":latest"
	}
	first, _, ok := strings.Cut(name, "/")
	switch {
	case !ok:
		return "docker.io/library/" + name
	case first != "localhost" && !strings.ContainsAny(first, ".:"):
		return "docker.io/" + name
	}
	return name
}

// writtenLayer lets images that share a layer read its files only once.
type writtenLayer struct {
	files Layer
	blob  descriptor
}

func (l *Lab) store(image Image, written *[]writtenLayer) (storedImage, error) {
	const media = "application/vnd.oci.image."
	s := storedImage{Name: qualified(image.Name), Nodes: image.Nodes, Archive: image.Archive}
	for _, node := range image.Nodes {
		if err := l.checkNode(node); err != nil {
			return s, fmt.Errorf("%s: %w", node, err)
		}
	}
	var digests []string
	for _, layer := range image.Layers {
		i := slices.IndexFunc(*written, func(w writtenLayer) bool { return maps.Equal(w.files, layer) })
		if i < 0 {
			blob, err := l.writeBlob(media+"layer.v1.tar", layer.write)
			if err != nil {
				return s, err
			}
			i, *written = len(*written), append(*written, writtenLayer{layer, blob})
		}
		d := (*written)[i].blob
		s.Layers, digests = append(s.Layers, d), append(digests, d.Digest)
	}
	encode := func(v map[string]any) func(io.Writer) error {
		return func(w io.Writer) error { return json.NewEncoder(w).Encode(v) }
	}
	var err error
	s.Config, err = l.writeBlob(media+"config.v1+json", encode(map[string]any{
		"architecture": runtime.GOARCH, "os": "linux",
		"config": map[string]any{"Entrypoint": image.Entrypoint, "Env": image.Env, "User": image.User},
		"rootfs": map[string]any{"type": "layers", "diff_ids": digests},
	}))
	if err != nil {
		return s, err
	}
	s.Manifest, err = l.writeBlob(media+"manifest.v1+json", encode(map[string]any{
		"schemaVersion": 2, "mediaType": media + "manifest.v1+json", "config": s.Config, "layers": s.Layers,
	}))
	if err != nil {
		return s, err
	}
	s.Manifest.Annotations = map[string]string{"io.containerd.image.name": s.Name}
	record, err := json.Marshal(s)
	if err != nil {
		return s, err
	}
	return s, l.writeFiles(map[string]string{fmt.Sprintf("images/%x", sha256.Sum256([]byte(s.Name))): string(record)})
}

func (l *Lab) writeBlob(mediaType string, write func(io.Writer) error) (descriptor, error) {
	f, err := os.CreateTemp(l.outside(l.live("blobs")), "new")
	if err != nil {
		return descriptor{}, err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	hash := sha256.New()
	w := bufio.NewWriterSize(io.MultiWriter(f, hash), 1<<20)
	if err := errors.Join(write(w), w.Flush()); err != nil {
		return descriptor{}, err
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err != nil {
		return descriptor{}, err
	}
	d := descriptor{MediaType: mediaType, Digest: fmt.Sprintf("sha256:%x", hash.Sum(nil)), Size: size}
	return d, os.Rename(f.Name(), l.outside(l.live("blobs", d.hex())))
}

// write writes the layer as a tar archive. Equal contents give equal archives.
func (layer Layer) write(w io.Writer) error {
	all := maps.Clone(layer)
	for name := range layer {
		if !path.IsAbs(name) {
			return fmt.Errorf("path %q is not absolute", name)
		}
		for dir := path.Dir(name); dir != "/"; dir = path.Dir(dir) {
			if _, ok := all[dir]; !ok {
				all[dir] = File{Dir: true}
			}
		}
	}
	archive := tar.NewWriter(w)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err := all[name].write(archive, name[1:]); err != nil {
			return err
		}
	}
	return archive.Close()
}

func (f File) write(archive *tar.Writer, name string) error {
	header := &tar.Header{Name: name, Typeflag: tar.TypeReg, Mode: 0o644, Size: int64(len(f.Content))}
	var content io.Reader = strings.NewReader(f.Content)
	switch {
	case f.Dir:
		header.Typeflag, header.Mode = tar.TypeDir, 0o755
	case f.Link != "":
		header.Typeflag, header.Linkname = tar.TypeSymlink, f.Link
	case f.Source != "":
		source, err := os.Open(f.Source)
		if err != nil {
			return err
		}
		defer source.Close()
		info, err := source.Stat()
		if err != nil {
			return err
		}
		content, header.Size = source, info.Size()
		if info.Mode()&0o100 != 0 {
			header.Mode = 0o755
		}
	}
	if f.Mode != 0 {
		header.Mode = f.Mode
	}
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	_, err := io.Copy(archive, content)
	return err
}

// loadStored loads all images that the lab has built on a node.
func (l *Lab) loadStored(ctx context.Context, node string) error {
	dir := os.DirFS(l.outside(l.live("images")))
	entries, err := fs.ReadDir(dir, ".")
	if err != nil {
		return err
	}
	for _, e := range entries {
		var s storedImage
		record, err := fs.ReadFile(dir, e.Name())
		if err == nil {
			err = json.Unmarshal(record, &s)
		}
		if err == nil {
			err = l.load(ctx, node, s)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// load sends an image to a node's containerd as an OCI archive, without the layers that it has.
func (l *Lab) load(ctx context.Context, node string, s storedImage) error {
	if len(s.Nodes) > 0 && !slices.Contains(s.Nodes, node) {
		return nil
	}
	proc, err := l.nodeProc(node)
	if err != nil {
		return err
	}
	index, err := json.Marshal(map[string]any{"schemaVersion": 2, "manifests": []descriptor{s.Manifest}})
	if err != nil {
		return err
	}
	archive := Layer{"/oci-layout": {Content: `{"imageLayoutVersion":"1.0.0"}`}, "/index.json": {Content: string(index)}}
	blobs := []descriptor{s.Manifest, s.Config}
	for _, d := range s.Layers {
		if _, err := os.Stat(proc + "/root/var/lib/containerd/io.containerd.content.v1.content/blobs/sha256/" + d.hex()); err != nil {
			blobs = append(blobs, d)
		}
	}
	for _, d := range blobs {
		archive["/blobs/sha256/"+d.hex()] = File{Source: l.outside(l.live("blobs", d.hex()))}
	}
	r, w := io.Pipe()
	var writing errgroup.Group
	writing.Go(func() error {
		if s.Archive == "" {
			return w.CloseWithError(archive.write(w))
		}
		saved, err := os.Open(s.Archive)
		if err == nil {
			defer saved.Close()
			_, err = io.Copy(w, saved)
		}
		return w.CloseWithError(err)
	})
	cmd := exec.CommandContext(ctx, "nsenter", "--mount="+proc+"/ns/mnt", "--net="+proc+"/ns/net", "ctr", "-n", "k8s.io", "images", "import", "-")
	cmd.Env, cmd.Stdin = l.environment(), r
	if err := errors.Join(run(cmd), r.Close(), writing.Wait()); err != nil {
		return fmt.Errorf("import %s on %s: %w", s.Name, node, err)
	}
	return nil
}
