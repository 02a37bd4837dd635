package lint

import (
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/pattern"
)

// otherNames maps option names from other process managers, older versions and common guesses to the correct
// program option.
var otherNames = map[string]string{
	"logfile":                            "stdout_logfile",
	"log_stdout":                         "stdout_logfile",
	"stdout":                             "stdout_logfile",
	"log_file":                           "stdout_logfile",
	"stdout_log":                         "stdout_logfile",
	"log_stderr":                         "stderr_logfile",
	"stderr":                             "stderr_logfile",
	"stderr_log":                         "stderr_logfile",
	"logfile_maxbytes":                   "stdout_logfile_maxbytes",
	"logfile_backups":                    "stdout_logfile_backups",
	"redirect_stdout":                    "redirect_stderr",
	"logfile_mode":                       "log_mode",
	"stdout_logfile_mode":                "log_mode",
	"log_chmod":                          "log_mode",
	"logfile_owner":                      "log_owner",
	"stdout_logfile_owner":               "log_owner",
	"log_chown":                          "log_owner",
	"log_user":                           "log_owner",
	"cwd":                                "directory",
	"chdir":                              "directory",
	"workdir":                            "directory",
	"working_directory":                  "directory",
	"working_dir":                        "directory",
	"env":                                "environment",
	"cmd":                                "command",
	"exec":                               "command",
	"username":                           "user",
	"retries":                            "startretries",
	"restart":                            "autorestart",
	"process_num":                        "numprocs",
	"instances":                          "numprocs",
	"stop_signal":                        "stopsignal",
	"killsignal":                         "stopsignal",
	"stoptimeout":                        "stopwaitsecs",
	"healthcheck":                        "alive_check",
	"health_check":                       "alive_check",
	"restartpause":                       "restart_delay",
	"timezone":                           "schedule_timezone",
	"timeout":                            "time_limit",
	"max_runtime":                        "time_limit",
	"depend":                             "depends_on",
	"depends":                            "depends_on",
	"dependency":                         "depends_on",
	"dependencies":                       "depends_on",
	"require":                            "depends_on",
	"requires":                           "depends_on",
	"needs":                              "depends_on",
	"after":                              "depends_on",
	"start_after":                        "depends_on",
	"wait_for":                           "depends_on",
	"dependent_startup":                  "depends_on",
	"dependent_startup_wait_for":         "depends_on",
	"restart_signal_when_binary_changed": "restart_on_change_signal",
	"restart_signal_when_file_changed":   "restart_on_change_signal",
}

// isProgram reports whether sections of this kind have a command.
func isProgram(kind string) bool {
	return kind == "program" || kind == "eventlistener" || kind == "fcgi-program"
}

// unsupportedOptions maps options that a program cannot have to an explanation.
var unsupportedOptions = map[string]string{
	"group":  "the program has the groups of its user",
	"gid":    "the program has the groups of its user",
	"groups": "the program has the groups of its user",
}

// annotations lists the words with which people annotate a section. They are no typos, even if they resemble an option.
var annotations = []string{
	"author", "comment", "comments", "contact", "description", "label", "labels", "note", "notes", "owner", "tag", "tags",
	"team", "version",
}

// suggestOption returns a hint with the most likely correction of an unknown option, or "" if there is none.
func suggestOption(section, key string) string {
	if slices.Contains(annotations, key) {
		return ""
	}
	kind := config.SectionKind(section)
	known := config.KnownOptions()
	key = strings.ReplaceAll(key, "-", "_")
	if isProgram(kind) || kind == config.ProgramDefault {
		if name := otherNames[key]; name != "" {
			return "write " + name
		}
		if text := unsupportedOptions[key]; text != "" {
			return text
		}
		for _, other := range []string{"program", "fcgi-program", "eventlistener"} {
			if slices.Contains(known[other], key) && !slices.Contains(known[kind], key) {
				return "it belongs to [" + other + ":x]"
			}
		}
	}
	if name := nearest(key, known[kind]); name != "" {
		return "write " + name
	}
	// The sections to which a misplaced option most likely belongs come first. An app file has no [supervisord].
	likely := []string{"supervisord", "program"}
	if kind == "app" || kind == "group" {
		likely = []string{"program", "supervisord"}
	}
	for _, other := range append(likely, slices.Sorted(maps.Keys(known))...) {
		if other == config.ProgramDefault || !slices.Contains(known[other], key) {
			continue
		}
		if named[other] {
			other += ":x"
		}
		return "it belongs to [" + other + "]"
	}
	return ""
}

// named lists the section kinds that take a name after a colon, as in [program:x].
var named = map[string]bool{
	"program":       true,
	"eventlistener": true,
	"fcgi-program":  true,
	"app":           true,
	"release":       true,
	"group":         true,
	"user":          true,
	"notify":        true,
}

// nearest returns the name of which word is most likely a misspelling, or "".
func nearest(word string, names []string) string {
	return pattern.Nearest(strings.ReplaceAll(word, "-", "_"), names)
}
