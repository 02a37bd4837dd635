package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/setaside"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// An app that is set aside is only renamed, which needs next to no disk space. Its state folder apps/NAME becomes
// set-aside/NAME/versions-MOVE, and its folders PATH/releases and PATH/shared move to PATH/set-aside-MOVE.
const (
	displacedVersionsPrefix = "versions-"
	// displacementFile holds a rollout.Displacement.
	displacementFile = "displacement.json"
)

var errNotSetAside = errors.New("the node has not yet set aside its own app of that name: run supervisorctl doctor there")

// asideApps manages the files of the apps that lost their names when the node joined its cluster.
type asideApps struct{ setaside.Store }

func (l *localNode) asideApps() asideApps {
	return asideApps{Store: setaside.Store{State: l.State}}
}

// setAside moves the files of an app that has stopped. It is safe to repeat, because the state folder moves last.
func (s asideApps) setAside(a *apps, name string, d rollout.Displacement) error {
	from, to := a.path(name, ""), filepath.Join(s.Dir(name), displacedVersionsPrefix+d.Move)
	if _, err := os.Stat(to); err == nil {
		return nil
	}
	if _, err := os.Stat(from); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	data, err := json.Marshal(d)
	if err == nil {
		err = errors.Join(s.MakeDir(name), disk.Replace(filepath.Join(from, displacementFile), data, 0o600))
	}
	if err == nil {
		err = a.inRecordedPath(name, func(dir appdir.Dir) error {
			return dir.Displace(appdir.DisplacedPrefix+d.Move, d.KeepsData)
		})
	}
	if err == nil && !d.KeepsData {
		err = a.setMarkAside(name, d.Move)
	}
	if err == nil {
		err = os.Rename(from, to)
	}
	if err != nil {
		return fmt.Errorf("cannot set aside the node's own app %s: %w", name, err)
	}
	a.holders.Delete(name)
	return errors.Join(disk.SyncDir(s.Dir(name)), disk.SyncDir(filepath.Dir(from)))
}

// readDisplacement describes a folder with displaced versions. appPath is "" if the node never had the app's code.
func readDisplacement(folder string) (d rollout.Displacement, appPath string, err error) {
	data, err := os.ReadFile(filepath.Join(folder, displacementFile))
	if err == nil {
		err = json.Unmarshal(data, &d)
	}
	path, _ := os.ReadFile(filepath.Join(folder, pathFile))
	return d, string(path), err
}

// removeVersions deletes the versions that were set aside before an undeploy. Shared data stays, as for any app.
func (s asideApps) removeVersions(ctx context.Context, undeploy *rollout.Rollout) error {
	name := undeploy.Subject.Name()
	for _, folder := range s.Paths(name, displacedVersionsPrefix) {
		d, path, err := readDisplacement(folder)
		if err != nil || d.Rollout.Serial >= undeploy.ID.Serial {
			continue // If the folder is damaged, doctor keeps naming it.
		}
		if path != "" {
			err = removeDisplacedCode(ctx, path, appdir.Records(folder), appdir.DisplacedPrefix+d.Move)
		}
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			err = os.RemoveAll(folder)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func removeDisplacedCode(ctx context.Context, path string, records appdir.Records, folder string) error {
	dir, err := appdir.Open(config.Release{Path: path, UID: -1, GID: -1}, records)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.RemoveDisplaced(ctx, folder)
}

// secretNames returns an entry for each application with displaced state, with the names of its displaced secrets.
func (s asideApps) secretNames() map[string][]string {
	all := map[string][]string{}
	for _, name := range s.Applications() {
		all[name] = []string{}
		for _, key := range s.Keys(name) {
			if key.Kind == settings.Secret {
				all[name] = append(all[name], key.Name)
			}
		}
	}
	return all
}

// problems names the displaced state for the doctor command.
func (s asideApps) problems() (found []doctor.Problem) {
	for _, name := range s.Applications() {
		var contents, steps []string
		places := []string{s.Dir(name)}
		for _, folder := range s.Paths(name, displacedVersionsPrefix) {
			contents = []string{"versions"}
			steps = []string{"deploy its folder or archive again, under another name if the cluster's app should stay"}
			if d, path, err := readDisplacement(folder); err == nil && path != "" {
				places = append(places, filepath.Join(path, appdir.DisplacedPrefix+d.Move))
			}
		}
		keys := s.Keys(name)
		for _, key := range keys {
			contents = append(contents, key.Describe())
		}
		if len(s.Paths(name, displacedCopiesPrefix)) > 0 {
			contents = append(contents, "data")
			steps = append(steps, "take the files that you need from "+displacedCopiesPrefix+"*, if it has any")
		}
		if len(contents) == 0 {
			contents = []string{"settings"}
		}
		if len(keys) > 0 || len(steps) == 0 {
			steps = append(steps, "set the values of settings-*.json again (the secrets in those files are "+
				"base64-encoded)")
		}
		found = append(found, doctor.Problem{
			Severity: doctor.Warning,
			Check:    doctor.Behind,
			Name:     name,
			Problem: fmt.Sprintf("state of %s (%s) was set aside in %s when this node joined the cluster",
				name, listNames(contents), strings.Join(places, " and ")),
			Hint:     "to get it back, " + strings.Join(steps, ", and ") + ". Otherwise remove " + strings.Join(places, " "),
			App:      name,
			Instance: doctor.SetAsideInstance,
		})
	}
	return found
}

// hasSetAside reports whether any node has set aside state of an application.
func (c clusterStatus) hasSetAside(name string) bool {
	for _, s := range c.nodes {
		if _, ok := s.SetAside[name]; ok {
			return true
		}
	}
	return false
}

// HasDisplacedSecret implements api.Rollouts.
func (p *Part) HasDisplacedSecret(ctx context.Context, app, name string) bool {
	for _, s := range p.collectStatus(ctx).nodes {
		if slices.Contains(s.SetAside[app], name) {
			return true
		}
	}
	return false
}
