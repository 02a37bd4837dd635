package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// autoLog is the value of LogSpec.File for an automatically named log file in childlogdir.
const autoLog = "AUTO"

// logOptions returns the log options of stdout or stderr, in the order in which Supervisor reads them.
func (s *section) logOptions(stream string, spec *process.LogSpec) []option {
	key := stream + "_logfile"
	return []option{
		{
			name:  key,
			value: autoLog,
			text: "where the output goes: a file, NONE, AUTO (a file in childlogdir) or a target such " +
				"as syslog@udp:HOST:514; separate several targets with commas",
			operator: defaultLog(),
			field: funcField{
				write: func(text string) error { return s.setLogFiles(key, text, spec) },
				read:  func() any { return [...]any{spec.File, spec.Copies, spec.Servers} },
			},
		},
		newOption(key+"_backups", "10", "how many rotated logs are kept", &spec.Backups, ini.Int).open(),
		newOption(key+"_maxbytes", "50MB",
			"the size at which the log is rotated; 0 never rotates it, which Supervisor requires for /dev/stdout",
			&spec.MaxBytes, func(text string) (int64, error) {
				n, err := ini.ByteSize(text)
				if err == nil && n == 0 && spec.File == autoLog {
					s.warn(Problem{
						Pos:     s.pos(),
						Section: s.name,
						Key:     key,
						Text: fmt.Sprintf("For [%s], AUTO logging used for %s without rollover, "+
							"set maxbytes > 0 to avoid filling up filesystem unintentionally", s.name, key),
					})
				}
				return n, err
			}).open(),
		newOption(stream+"_syslog", "false", "also write the output to syslog", &spec.Syslog,
			func(text string) (bool, error) {
				also, err := ini.Bool(text)
				return also || spec.Syslog, err
			}).open(),
	}
}

func parseLogOwner(text string) (*process.Owner, error) {
	owner, err := ownerParser("log_owner")(text)
	return &owner, err
}

func parseLogMode(s string) (int, error) {
	mode, err := modeParser("log_mode")(s)
	switch {
	case err == nil && mode > 0o777:
		err = ini.Errorf(ini.KindBadMode, "Invalid log_mode value %s", s)
	case err == nil && mode&0o600 != 0o600:
		err = fmt.Errorf("with mode %04o the owner of a log cannot read and write it: add 0600", mode)
	}
	return mode, err
}

// setLogFiles parses the destinations of a log into spec. Like Supervisor, it expands placeholders a second
// time, so a literal percent sign is written %%%%.
func (s *section) setLogFiles(key, text string, spec *process.LogSpec) error {
	text, err := s.expand(text, key)
	if err != nil {
		return err
	}
	var files, servers []string
	toSyslog := false
	all := process.SplitLogTargets(text)
	for _, target := range all {
		server, err := process.ParseSyslogServer(target)
		if err != nil {
			return err
		}
		if server != "" {
			if !slices.Contains(servers, server) {
				servers = append(servers, server)
			}
			continue
		}
		file, err := s.parseLogTarget(target)
		switch {
		case err != nil:
			return err
		case file == syslogFile:
			toSyslog = true
		case file == "":
		case slices.ContainsFunc(files, func(other string) bool {
			return filepath.Clean(other) == filepath.Clean(file)
		}):
			return fmt.Errorf("%s is listed twice", target)
		default:
			files = append(files, file)
		}
	}
	if toSyslog && len(all) == 1 {
		v, _ := s.lookup(key)
		s.warnAt(v.Pos, key, fmt.Sprintf("For [%s], %s=syslog but this is deprecated and will be removed.  "+
			"Use %s_syslog=true to enable syslog instead.", s.definingSection(key, v.Pos), key,
			strings.TrimSuffix(key, "_logfile")))
	}
	spec.File = ""
	spec.Copies = nil
	spec.Servers = servers
	spec.Syslog = toSyslog
	// API calls that read the log use spec.File, so prefer a regular file to a stream such as /dev/stdout.
	first := slices.IndexFunc(files, func(path string) bool {
		return !strings.HasPrefix(path, "/dev/") && !strings.HasPrefix(path, "/proc/")
	})
	if len(files) > 0 {
		spec.File = files[max(first, 0)]
	}
	if len(files) > 1 {
		spec.Copies = slices.Delete(files, max(first, 0), max(first, 0)+1)
	}
	return nil
}

// parseLogTarget is like parseLogFile, but honors skipsLogFolders.
func (l *loader) parseLogTarget(target string) (string, error) {
	if l.skipsLogFolders && strings.Contains(target, "/") {
		return ini.ExpandUser(target), nil
	}
	return parseLogFile(target)
}

// syslogFile is the file name that stands for syslog.
const syslogFile = process.SyslogTarget

// parseLogFile parses a log destination. It returns "" for NONE, autoLog for AUTO, syslogFile for syslog, and
// otherwise the path.
func parseLogFile(s string) (string, error) {
	switch strings.ToLower(s) {
	case "none", "off":
		return "", nil
	case "auto":
		return autoLog, nil
	case syslogFile:
		return syslogFile, nil
	}
	return ini.ExistingDirPath(s)
}
