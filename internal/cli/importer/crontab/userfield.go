package crontab

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// hasUserField reports whether the lines of a crontab name their user. It recognises a copy of a system crontab by a
// job whose sixth field is a user of this host and not a command.
func hasUserField(f draft.Source, all draft.Settings) bool {
	if filepath.Base(f.Folder()) == "cron.d" || strings.HasSuffix(draft.Absolute(f.Path), "/etc/crontab") {
		return true
	}
	path := searchPath(all)
	return slices.ContainsFunc(all.Named(cronJob), func(s *draft.Setting) bool {
		first, _ := cutPossibleUser(s)
		return first == "root" || first != "" && !isCommand(first, path) && draft.LookupUser(first) != nil
	})
}

// noteDoubtfulUser notes a job of a personal crontab that looks like a user followed by a command.
func noteDoubtfulUser(s *draft.Setting, path string) {
	first, second := cutPossibleUser(s)
	if first == "" || draft.Among(first, preludeWords+" "+wrapperWords) {
		return
	}
	isProgram := filepath.IsAbs(second) && !isDir(second) || isCommand(second, path)
	if isProgram && (!isCommand(first, path) || draft.LookupUser(first) != nil) {
		s.Differ("the import takes %s for a command. If it is a user, import the file from a folder named cron.d",
			first)
	}
}

// cutPossibleUser returns the sixth and seventh fields of a job if they have the form of a user and a command.
func cutPossibleUser(s *draft.Setting) (first, second string) {
	_, line := cutTime(s.Value)
	fields, _ := cutFields(line, 2)
	if len(fields) < 2 || !isUserName(fields[0]) || strings.IndexAny(fields[1], "-<>|&;") == 0 {
		return "", ""
	}
	return fields[0], fields[1]
}

func isUserName(word string) bool { return draft.ConsistsOf(word, draft.Letters+draft.Digits+"._-@$") }

// searchPath returns the last PATH among the settings of a crontab, or cron's default.
func searchPath(all draft.Settings) string { return all.LastByName()["PATH"].Or(defaultPath) }

// isCommand reports whether a shell with the given PATH would find word as a command.
func isCommand(word, path string) bool {
	return draft.Among(word, preludeWords+" exec eval set umask ulimit") ||
		slices.ContainsFunc(filepath.SplitList(path), func(folder string) bool {
			return draft.IsFile(filepath.Join(folder, word))
		})
}
