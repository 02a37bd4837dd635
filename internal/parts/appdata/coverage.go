package appdata

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/safepath"
)

// This file finds the places in which an app's data folders have too little, or more than the app's own data.

// describeMissing returns a sentence for each database or folder of the app that its snapshots lack.
func (k *keeper) describeMissing(ctx context.Context) (sentences []string) {
	paths, err := k.rollouts.FindMissingDatabases(ctx, k.app)
	if err != nil {
		sentences = append(sentences, fmt.Sprintf("a database may be missing from the data of %s: %v", k.app, err))
	}
	for _, path := range paths {
		sentences = append(sentences, fmt.Sprintf("the database %s on %s is missing from the data of %s: "+
			"keep it in a shared path, or list it in disposable", path, k.NodeName, k.app))
	}
	app, _ := k.Supervisor.Loaded().App(k.app)
	for _, link := range findOutwardLinks(app) {
		sentences = append(sentences, fmt.Sprintf("the files behind the link %s on %s are missing from the data of %s: "+
			"move them there, or mount their volume at the folder shared", link, k.NodeName, k.app))
	}
	for _, p := range k.Supervisor.Processes() {
		for _, folder := range p.Spec.Protection.State {
			if p.Spec.Group == k.app && !app.OverlapsState(folder) {
				sentences = append(sentences, fmt.Sprintf("the state_directory %s is missing from the data of %s: "+
					"deploy a file whose option replicas includes %s", folder, k.app, p.Spec.Name))
			}
		}
	}
	return sentences
}

// warnOfOtherFiles returns a warning if the app has written files other than databases that its snapshots lack.
func (k *keeper) warnOfOtherFiles(ctx context.Context) []string {
	const maxNamed = 5
	app, isHere := k.Supervisor.Loaded().App(k.app)
	if !isHere {
		return nil
	}
	paths, err := k.rollouts.FindMissingFiles(ctx, app)
	if err != nil {
		return []string{fmt.Sprintf("cannot look for the files that %s has written outside its data: %v", k.app, err)}
	}
	if len(paths) == 0 {
		return nil
	}
	if len(paths) > maxNamed {
		paths = append(paths[:maxNamed], "...")
	}
	return []string{fmt.Sprintf("%s has written files outside its data, which stay behind in %q on %s: copy those that "+
		"you need, and keep such files in a shared path, or list them in disposable",
		k.app, strings.Join(paths, ", "), k.NodeName)}
}

// findOutwardLinks returns the shared paths that lead to a local folder or file of the app outside its shared folder. A
// file of another user, such as a configuration in /etc, is not the app's data.
func findOutwardLinks(app config.App) (links []string) {
	shared, err := filepath.EvalSymlinks(filepath.Join(app.Path, config.AppSharedFolder))
	if err != nil {
		return nil
	}
	for _, item := range app.Shared {
		link := filepath.Join(shared, item)
		target, _ := filepath.EvalSymlinks(link) // Stat fails for the empty result.
		info, err := os.Stat(target)
		if err != nil || strings.HasPrefix(target, shared+"/") || safepath.IsOnNetwork(target) {
			continue
		}
		if info.IsDir() || int(info.Sys().(*syscall.Stat_t).Uid) == accountsOf(app)[0].UID {
			links = append(links, link)
		}
	}
	return links
}

// listSharedFiles returns the items of an app's shared option that exist as files on this node.
func listSharedFiles(app config.App) []string {
	return slices.DeleteFunc(slices.Clone(app.Shared), func(item string) bool {
		info, err := os.Lstat(filepath.Join(app.Path, config.AppSharedFolder, item))
		return err != nil || info.IsDir()
	})
}

// checkSoleUser returns an error if a program outside an app uses one of its state directories. A move or a restore
// would take that program's files away.
func checkSoleUser(app config.App, groups []config.Group) error {
	for _, g := range groups {
		for _, spec := range g.SpecsToCheck() {
			if i := slices.IndexFunc(spec.Protection.State, app.OverlapsState); i >= 0 && spec.App.Name != app.Name {
				return fmt.Errorf("%s also uses the state_directory %s of %s: give each its own folder",
					spec.Namespec(), spec.Protection.State[i], app.Name)
			}
		}
	}
	return nil
}
