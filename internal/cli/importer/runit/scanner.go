package runit

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// scanFolders are the usual folders that runsvdir and s6-svscan watch, relative to a folder sv of definitions such as
// /etc/sv, /etc/runit/sv or ~/sv.
const scanFolders = `../service ../runit/runsvdir/current ../runit/runsvdir/default ../runsvdir/current
	../runsvdir/default ../../var/service ../../service`

// setAutostart disables autostart if the service has a "down" file or a hidden name, or if no scan folder links to it.
func setAutostart(t *draft.Translation, p *draft.Program, folder string) {
	if down := p.Settings.Last("down"); down != nil {
		p.Set("autostart", "false", down)
		return
	}
	if strings.HasPrefix(filepath.Base(draft.Absolute(folder)), ".") {
		disableAutostart(t, p, "the name of the service begins with a dot")
		return
	}
	definitions := filepath.Dir(draft.Absolute(folder))
	if filepath.Base(definitions) != "sv" {
		return
	}
	var searched []string
	for relative := range strings.FieldsSeq(scanFolders) {
		scanned := filepath.Join(definitions, relative)
		entries, err := os.ReadDir(scanned)
		if err != nil {
			continue
		}
		isLink := func(entry os.DirEntry) bool {
			path := filepath.Join(scanned, entry.Name())
			return !strings.HasPrefix(entry.Name(), ".") && resolveLinks(path) == resolveLinks(folder)
		}
		if slices.ContainsFunc(entries, isLink) {
			return
		}
		searched = append(searched, scanned)
	}
	if searched != nil {
		disableAutostart(t, p, searched[0]+" has no link to the service")
	}
}

func disableAutostart(t *draft.Translation, p *draft.Program, reason string) {
	note := t.NoteDefault(p, "autostart", "false")
	p.Set("autostart", "false", note)
	note.Differ("%s, so it counts as disabled. If it must start, remove autostart=false", reason)
}

// resolveLinks returns the absolute path without links, or with them if they cannot be resolved.
func resolveLinks(path string) string {
	path = draft.Absolute(path)
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	return path
}

// setUser makes the program run as the same user as its runsv or s6-supervise process.
func setUser(t *draft.Translation, p *draft.Program, folder string) {
	owner, ok := findSupervisorUser(p, folder)
	if !ok {
		return
	}
	t.RunAsOwner(p, owner)
	if p.Has("user") {
		p.SetLogin(owner.Account)
	}
}

// findSupervisorUser returns the user who runs runsv or s6-supervise. It reports false for the supervisor of the
// system, which runs as root.
func findSupervisorUser(p *draft.Program, folder string) (draft.Owner, bool) {
	// The supervisor has created this file, so its owner is the best evidence.
	if info, err := os.Stat(filepath.Join(folder, "supervise/lock")); err == nil {
		uid := strconv.Itoa(int(info.Sys().(*syscall.Stat_t).Uid))
		if account := draft.LookupUser(uid); account != nil {
			return draft.Owner{Account: account}, uid != "0"
		}
	}
	if draft.Among(draft.Absolute(folder), "/etc/* /service/* /var/service/* /run/*") {
		return draft.Owner{}, false
	}
	run := p.Settings.Last("run")
	owner := draft.Source{Path: run.File}.Owner()
	changesUser := slices.ContainsFunc(strings.Fields(scriptText(run)), func(word string) bool {
		return draft.Among(filepath.Base(word), "chpst setuidgid s6-setuidgid s6-applyuidgid su runuser gosu")
	})
	if changesUser && owner.Account.Uid != "0" && owner.Doubt == "" {
		owner.Doubt = "the program runs as the owner of the file, although the run script may need root to " +
			"change the user"
	}
	return owner, true
}
