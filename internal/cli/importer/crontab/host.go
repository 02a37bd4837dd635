package crontab

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/config/envfile"
)

// A host describes the system settings outside the crontab that affect how cron runs jobs.
type host struct {
	root string // root is "/" except in tests.

	// isCronie is true for the cron of Red Hat and related systems, and false for Debian's.
	isCronie bool
	// cronDirectory is the working directory of Debian's cron, or "" if that is not installed.
	cronDirectory string
	sendsMail     bool
	// envFiles lists the files that pam_env reads.
	envFiles []string
	// envDifferences lists FILE:LINE for each PAM variable that reading envFiles does not reproduce.
	envDifferences []string
	// limits holds the lines that pam_limits reads.
	limits draft.Settings
}

func readHost(root string) host {
	h := host{root: root}
	h.isCronie = draft.IsFile(h.path("/usr/sbin/crond"))
	h.sendsMail = draft.IsFile(h.path("/usr/sbin/sendmail"))
	if draft.IsFile(h.path("/usr/sbin/cron")) && isDir(h.path("/var/spool/cron")) {
		h.cronDirectory = h.path("/var/spool/cron")
	}
	// The PAM file of cronie includes password-auth, which lists the actual modules.
	services := []string{"/etc/pam.d/cron"}
	if h.isCronie {
		services = []string{"/etc/pam.d/crond", "/etc/pam.d/password-auth"}
	}
	for _, line := range h.readLines(services...) {
		words := strings.Fields(line.Value)
		if slices.Contains(words, "pam_env.so") {
			h.addPAMEnv(words)
		}
		if slices.Contains(words, "pam_limits.so") {
			h.limits = h.readLines("/etc/security/limits.conf", "/etc/security/limits.d/*.conf")
		}
	}
	return h
}

func (h host) path(name string) string { return filepath.Join(h.root, name) }

// readLines returns the statements of the readable files that match the patterns.
func (h host) readLines(patterns ...string) (all draft.Settings) {
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(h.path(pattern))
		for _, path := range paths {
			f, _ := draft.ReadSource(path)
			all = append(all, f.Statements()...)
		}
	}
	return all
}

// addPAMEnv records the variables that one line with pam_env.so gives to jobs.
func (h *host) addPAMEnv(words []string) {
	addDifference := func(file string, line int) {
		if place := fmt.Sprintf("%s:%d", file, line); !slices.Contains(h.envDifferences, place) {
			h.envDifferences = append(h.envDifferences, place)
		}
	}
	for _, line := range h.readLines("/etc/security/pam_env.conf") {
		addDifference(line.File, line.Line)
	}
	path := h.path("/etc/environment")
	for _, word := range words {
		if name, found := strings.CutPrefix(word, "envfile="); found {
			path = h.path(name)
		}
	}
	if slices.Contains(words, "readenv=0") || slices.Contains(h.envFiles, path) {
		return
	}
	h.envFiles = append(h.envFiles, path)
	// The error is ignored, because pam_env also continues without the file.
	file, _ := draft.ReadEnvFile(path)
	for _, v := range file.Variables {
		if !pamAgrees(v) {
			addDifference(path, v.Line)
		}
	}
}

// pamAgrees reports whether pam_env reads a variable as the daemon does. It ends a line at any #, and knows neither
// escapes, nor blanks around the equals sign, nor values of several lines.
func pamAgrees(v envfile.Variable) bool {
	assignment := strings.TrimPrefix(strings.TrimSpace(v.Statement), "export ")
	return assignment == v.Name+"="+v.Literal && !strings.ContainsAny(v.Literal, "#\\\n")
}

// findLimit returns FILE:LINE of the first resource limit that PAM sets for an account, or "".
func (h host) findLimit(account *user.User) string {
	for _, line := range h.limits {
		if account != nil && isInDomain(account, strings.Fields(line.Value)[0]) {
			return fmt.Sprintf("%s:%d", line.File, line.Line)
		}
	}
	return ""
}

// isInDomain reports whether the first field of a line in limits.conf covers an account.
func isInDomain(account *user.User, domain string) bool {
	if name, isGroup := strings.CutPrefix(domain, "@"); isGroup {
		group, err := user.LookupGroup(name)
		ids, _ := account.GroupIds()
		return err == nil && slices.Contains(ids, group.Gid)
	}
	return domain == account.Username || domain == "*" && account.Uid != "0"
}

// findSpoolUser returns the user whose installed crontab a file is, or "". It recognises the output of "crontab -l" by
// its content, if the spool is readable and only one user has that content.
func (h host) findSpoolUser(f draft.Source) string {
	if filepath.Base(f.Folder()) == "crontabs" || strings.HasSuffix(f.Folder(), "/spool/cron") {
		return filepath.Base(f.Path)
	}
	if !isStream(f.Path) {
		return ""
	}
	debian, _ := filepath.Glob(h.path("/var/spool/cron/crontabs/*"))
	cronie, _ := filepath.Glob(h.path("/var/spool/cron/*"))
	var users []string
	for _, path := range slices.Concat(debian, cronie) {
		installed, err := draft.ReadSource(path)
		isSameLine := func(a, b *draft.Setting) bool { return a.Value == b.Value }
		if err == nil && slices.EqualFunc(installed.Statements(), f.Statements(), isSameLine) {
			users = append(users, filepath.Base(path))
		}
	}
	if len(users) == 1 {
		return users[0]
	}
	return ""
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
