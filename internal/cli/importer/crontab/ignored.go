package crontab

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// ignoreReason returns the reason why cron does not run the file, or "" if it does. The rules about names and content
// also apply to a copy. Those about the owner and the mode do not, because copying changes both.
func (tab *table) ignoreReason() string {
	path := draft.Absolute(tab.file.Path)
	if isStream(path) || !draft.IsFile(path) {
		return ""
	}
	h, name := tab.host, filepath.Base(path)
	isDropIn := tab.hasUserField && comesFromCronD(path)
	isReadByCron := isDropIn || tab.hasUserField && name == "crontab" || tab.spoolUser != ""
	data, _ := os.ReadFile(path) // The caller has read the file already.
	switch {
	case isDropIn && !h.isCronie && !draft.ConsistsOf(name, draft.Letters+draft.Digits+"_-"):
		return "cron ignores a file whose name has characters other than letters, digits, _ and -"
	case isDropIn && isIgnoredByCronie(name):
		return "cron ignores a hidden file, and the backup of an editor or of rpm"
	case strings.Contains(tab.spoolUser, ".") && draft.LookupUser(tab.spoolUser) == nil:
		return "cron ignores a file in its spool that is not named after a user"
	case isReadByCron && !h.isCronie && !bytes.HasSuffix(data, []byte("\n")):
		return "cron ignores a file that does not end with a newline"
	case filepath.Dir(path) == h.path("/etc/cron.d") || path == h.path("/etc/crontab"):
		return distrustReason(path)
	}
	return ""
}

// comesFromCronD reports whether a system crontab is in cron.d or in a copy of it. In a folder with an unrelated
// name, it recognises only a file such as shop.save beside shop, because a lone shop.cron gets its final name when it
// is installed.
func comesFromCronD(path string) bool {
	folder := filepath.Dir(path)
	stem, _, hasDot := strings.Cut(filepath.Base(path), ".")
	if strings.Contains(filepath.Base(folder), "cron.d") {
		return true
	}
	if !hasDot || !draft.IsFile(filepath.Join(folder, stem)) {
		return false
	}
	original, err := draft.ReadSource(filepath.Join(folder, stem))
	return err == nil && Matches(original)
}

func isIgnoredByCronie(name string) bool {
	return draft.Among(name, ".* #*") || strings.HasSuffix(name, "~") ||
		draft.Among(filepath.Ext(name), ".rpmsave .rpmorig .rpmnew")
}

// distrustReason returns the reason why cron refuses the owner or the mode of an installed system crontab, or "".
func distrustReason(path string) string {
	switch info, err := os.Stat(path); {
	case err != nil:
		return ""
	case info.Mode()&0o022 != 0:
		return "cron ignores a file that its group or others can write"
	case info.Sys().(*syscall.Stat_t).Uid != 0:
		return "cron ignores a file that does not belong to root"
	}
	return ""
}
