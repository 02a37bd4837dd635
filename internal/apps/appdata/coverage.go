package appdata

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// This file finds the places in which an app's data folders have too little, or more than the app's own data.

// describeWritten returns a sentence for the written files about which a command takes an action.
func (k *keeper) describeWritten(ctx context.Context, c survey.Command, a survey.Action) []string {
	found, err := k.rollouts.Survey(ctx, k.app, c)
	sentences := found.Lines(c, a)
	if err != nil {
		sentences = append(sentences, fmt.Sprintf("a file may be missing from the data of %s: %v", k.app, err))
	}
	return sentences
}

// describeMissing returns a sentence for each guarded file or folder of the app that its snapshots lack.
func (k *keeper) describeMissing(ctx context.Context) []string {
	return append(k.describeWritten(ctx, survey.DataMove, survey.Refuse), k.describeMissingFolders()...)
}

// describeMissingFolders names the folders that the app's file declares as data, and that its snapshots lack.
func (k *keeper) describeMissingFolders() (sentences []string) {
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
