package deploy

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// The manifest of a version is its supvisors.conf with the sources of its templates. Nodes exchange it apart from the
// archive, and store it as apps/NAME/SUM.manifest. The daemon reads the one in use from the folder apps/NAME/NUMBER.
const manifestSuffix = ".manifest"

// A kept version keeps its numbered folder, and the pointer file that selected it as apps/NAME/NUMBER.pointer. A
// rollback therefore needs no free space.
const pointerSuffix = ".pointer"

const (
	// maxTemplateBytes limits the total size of the template sources of an app.
	maxTemplateBytes = 4 << 20
	// maxManifestBytes limits the size of an encoded manifest.
	maxManifestBytes = 3 * (config.MaxAppFileBytes + maxTemplateBytes)
)

func (a *apps) manifestPath(name, sum string) string {
	return a.path(name, filepath.Base("/"+sum+manifestSuffix))
}

// decodeManifest reads a manifest, and checks that it has the given checksum.
func decodeManifest(r io.Reader, sum string) (manifest files, err error) {
	err = json.NewDecoder(io.LimitReader(r, maxManifestBytes)).Decode(&manifest)
	if err != nil || manifest.sum() != sum {
		return nil, errors.Join(errWrongSum, err)
	}
	if err := manifest.checkNames(); err != nil {
		return nil, err
	}
	return manifest, nil
}

// checkNames returns an error if a file of a manifest lies outside the app's folder.
func (f files) checkNames() error {
	for name := range f {
		if !filepath.IsLocal(name) {
			return fmt.Errorf("%.100q is not a file of the app", name)
		}
	}
	return nil
}

// readManifest returns a manifest that this node has stored.
func (a *apps) readManifest(name, sum string) (files, error) {
	file, err := os.Open(a.manifestPath(name, sum))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return decodeManifest(file, sum)
}

// offerManifest lets other nodes fetch a manifest until endOffer is called.
func (a *apps) offerManifest(manifest files) (endOffer func()) {
	a.offeredManifests.Store(&manifest, manifest.sum())
	return func() { a.offeredManifests.Delete(&manifest) }
}

// openContent opens a manifest or an archive.
func (a *apps) openContent(name, sum string) (io.ReadCloser, error) {
	if err := config.CheckName(name); err != nil {
		return nil, err
	}
	for manifest, offeredSum := range a.offeredManifests.Range {
		if offeredSum == sum {
			data, err := json.Marshal(manifest.(*files))
			return io.NopCloser(bytes.NewReader(data)), err
		}
	}
	if file, err := os.Open(a.manifestPath(name, sum)); err == nil {
		return file, nil
	}
	return a.versionStore.openContent(name, sum)
}

// fetchManifest gets a manifest from any node that has it.
func (a *apps) fetchManifest(ctx context.Context, name, sum, source string) (manifest files, err error) {
	err = a.fetcher.fetch(ctx, a.subject(name), sum, source, func(r io.Reader) (err error) {
		manifest, err = decodeManifest(r, sum)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("fetch %s of %s: %w", config.AppFile, name, err)
	}
	return manifest, nil
}

// storeManifest fetches a manifest into the state folder, unless it is there.
func (a *apps) storeManifest(ctx context.Context, name, sum, source string) error {
	if _, err := a.readManifest(name, sum); err == nil {
		return nil
	}
	manifest, err := a.fetchManifest(ctx, name, sum, source)
	if err != nil {
		return err
	}
	data, err := json.Marshal(manifest)
	if err == nil {
		err = statedir.Claim(a.local.Config, a.local.State)
	}
	if err == nil {
		err = os.MkdirAll(a.path(name, ""), 0o700)
	}
	if err != nil {
		return err
	}
	return disk.Replace(a.manifestPath(name, sum), data, 0o600)
}

// isInstalled reports whether the numbered folder of a version has its manifest.
func (a *apps) isInstalled(name string, v rollout.Version) bool {
	manifest, err := config.ReadAppManifest(a.path(name, strconv.Itoa(v.Number)))
	return err == nil && files(manifest).sum() == v.App.ManifestSum
}

// install selects the version that the next read of the configuration finds. The zero version removes the app.
func (a *apps) install(name string, v rollout.Version) error {
	if v.Number > 0 && !a.isInstalled(name, v) {
		manifest, err := a.readManifest(name, v.App.ManifestSum)
		if err == nil { // This comes first, because an installed version without the file inherits everything.
			err = a.storeInheritance(a.local.configuration(), name, v.Number, manifest)
		}
		if err == nil {
			err = manifest.write(a.path(name, strconv.Itoa(v.Number)))
		}
		if err != nil {
			return err
		}
	}
	err := a.writePointer(name, v.Number)
	switch {
	case v.Number == 0 && errors.Is(err, fs.ErrNotExist):
		return nil // The node has never had the app.
	case v.Number == 0 && isDiskError(err):
		return disk.Remove(a.path(name, configfiles.InUseFile))
	}
	return err
}

// writePointer sets the number of the version that the daemon reads. It keeps the old pointer file for a rollback.
func (a *apps) writePointer(name string, number int) error {
	path, text := a.path(name, configfiles.InUseFile), fmt.Appendln(nil, number)
	keptPath := func(number int) string { return a.path(name, strconv.Itoa(number)+pointerSuffix) }
	switch before := a.readPointer(name); before {
	case 0:
	case number:
		return nil
	default:
		_ = os.Link(path, keptPath(before)) // Without the link, a rollback writes a new file.
	}
	if kept, _ := os.ReadFile(keptPath(number)); !bytes.Equal(kept, text) {
		return disk.Replace(path, text, 0o600)
	}
	if err := os.Rename(keptPath(number), path); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(path))
}

// readPointer returns the number of the version that the daemon reads, or 0.
func (a *apps) readPointer(name string) int {
	text, _ := os.ReadFile(a.path(name, configfiles.InUseFile))
	number, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return number
}

// pruneManifests removes the manifests, and the numbered folders and files, that none of the versions needs. A failed
// version needs only its manifest.
func (a *apps) pruneManifests(name string, versions []rollout.Version, failed []failedVersion) (err error) {
	isNeeded := map[string]bool{strconv.Itoa(a.readPointer(name)): true}
	for _, v := range versions {
		isNeeded[strconv.Itoa(v.Number)] = true
		isNeeded[v.App.ManifestSum+manifestSuffix] = true
		isNeeded[v.App.AdminSum+manifestSuffix] = true
	}
	for _, v := range failed {
		isNeeded[v.ManifestSum+manifestSuffix] = true
	}
	entries, _ := os.ReadDir(a.path(name, "")) // Without the folder there is nothing to remove.
	for _, e := range entries {
		stem := strings.TrimSuffix(strings.TrimSuffix(e.Name(), pointerSuffix), configfiles.InheritanceSuffix)
		number, _ := strconv.Atoi(stem)
		if (number > 0 || strings.HasSuffix(e.Name(), manifestSuffix)) && !isNeeded[stem] {
			err = errors.Join(err, os.RemoveAll(a.path(name, e.Name())))
		}
	}
	return err
}

// appDraftSite is a config.Site in which another version replaces the installed one of an app.
type appDraftSite struct {
	config.Site
	app config.AppSource
}

// Apps implements config.Site.
func (d appDraftSite) Apps(head *config.Config) []config.AppSource {
	return configfiles.WithApp(d.Site.Apps(head), d.app)
}

// withDraft calls f with the configuration that the node would have with a manifest as the version that draft names.
// It fills in the folders of draft. The sources of the app's templates exist only during the call.
func (a *apps) withDraft(draft config.AppSource, manifest files, f func(*config.Config) error) error {
	return a.withDraftAt(a.local.Loader.Flags().Site, draft, manifest, f)
}

// withDraftAt is like withDraft, but takes the node's name and its other apps from a site.
func (a *apps) withDraftAt(at config.Site, draft config.AppSource, manifest files, f func(*config.Config) error) error {
	node, name := a.local, draft.Name
	if err := statedir.Claim(node.Config, node.State); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(node.State.Path(""), "plan-*.tmp")
	if err == nil {
		defer os.RemoveAll(dir)
		err = manifest.write(dir)
	}
	if err != nil {
		dir = a.findUnpacked(name, manifest)
	}
	if dir == "" {
		return err
	}
	draft.Dir = dir
	draft.DefaultPath = configfiles.DefaultAppPath(node.Config, name)
	draft.IsDraft = true
	site := appDraftSite{Site: at, app: draft}
	cfg, err := node.Loader.ReadAt(site, node.Path, config.LoadPartly)
	switch {
	case err != nil:
		return err
	case !cfg.Supervisord.Fleet:
		return errors.New("fleet=true was removed from " + node.Path)
	}
	if problems, isBroken := errors.AsType[*config.Error](cfg.AppError(name)); isBroken {
		return &brokenDraftError{problems: problems, cfg: cfg, dir: dir, name: name}
	}
	return f(cfg)
}

// findUnpacked returns the numbered folder of a kept version that has the manifest, or "".
func (a *apps) findUnpacked(name string, manifest files) string {
	sum := manifest.sum()
	for _, v := range a.rollouts.snapshot().Inventories[a.subject(name)].Retained {
		if v.App.ManifestSum == sum && a.isInstalled(name, v) {
			return a.path(name, strconv.Itoa(v.Number))
		}
	}
	return ""
}

// readSection returns the [app:x] section of a task's version, and whether its nodes option admits this node.
// It creates the app's account if the version needs it.
func (a *apps) readSection(t rollout.Task) (app config.App, isHere bool, err error) {
	app, _, isHere, err = a.readSectionAndTargets(t)
	return app, isHere, err
}

// readSectionAndTargets is like readSection, and also returns the targets of the version's templates.
func (a *apps) readSectionAndTargets(t rollout.Task) (app config.App, targets []string, isHere bool, err error) {
	name, v := t.Rollout.Subject.Name(), t.Version
	draft := config.AppSource{Name: name, Version: v.Number, InheritanceFile: a.findInheritance(name, v)}
	read := func(cfg *config.Config) error {
		app, isHere = cfg.App(name)
		targets = a.targetsIn(name, cfg)
		return nil
	}
	manifest, err := a.readManifest(name, v.App.ManifestSum)
	if err == nil {
		draft.MayAskFor = a.listAskableInTask(t, manifest)
		err = a.withDraft(draft, manifest, read)
	}
	if err == nil && app.NeedsAccount {
		if err = a.accounts.createAccount(name); err == nil {
			err = a.withDraft(draft, manifest, read)
		}
	}
	return app, targets, isHere, err
}
