package lint

import (
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// checkProtection warns about sandboxing options that keep the program from starting on this machine.
func checkProtection(p *program) {
	if p.app != nil && p.app.Local == nil {
		return
	}
	for _, option := range []string{"protect", "capabilities", "groups", "writable", "readable", "private_tmp"} {
		v, _ := p.option(option)
		if on, err := ini.Bool(v.Text); v.Text == "" ||
			err == nil && !on && (option == "protect" || option == "private_tmp") {
			continue
		}
		if reason := p.system().Refusal(option); reason != "" {
			p.warn(option, "the program cannot start: %s", reason)
		}
	}
	checkGrants(p)
	if p.hasPrivateTmp() {
		checkPrivateTmp(p)
	}
}

// checkGrants checks the paths in the options "writable" and "readable".
func checkGrants(p *program) {
	protection := p.protection()
	for _, option := range []string{"writable", "readable"} {
		for _, path := range p.paths(option) {
			if path[0] == '-' {
				continue
			}
			_, err := p.stat(path)
			isAbsent := err != nil && (p.app == nil || p.isMissing(path))
			if isAbsent && !p.makesFolder(path) || p.hasPrivateTmp() && sandbox.IsInTmp(path) {
				p.warn(option, "the program will not find %s, so it cannot start: create it outside a private /tmp, "+
					"or write -%[1]s to make it optional", path)
			}
		}
	}
	directory, _ := p.option("directory")
	for _, grant := range p.system().SoleGrants(&protection, directory.Text, "") {
		if p.isFile(grant.Path) {
			p.note(grant.Option, "the running program loses access to %s if the file is replaced, as logrotate and "+
				"editors do: name its folder", grant.Path)
		}
	}
}

// checkPrivateTmp warns of paths at which the daemon and a program with a private /tmp see different files.
func checkPrivateTmp(p *program) {
	if v, _ := p.option("directory"); sandbox.IsInTmp(v.Text) {
		p.warn("directory", "the program has a /tmp and /var/tmp of its own, in which %s is missing: "+
			"move it elsewhere", v.Text)
	}
	// If the file exists on the host, the option probably refers to that file. A missing file is probably
	// written by the program or its pre_start hook.
	warnIfMissing := func(option, pattern string) {
		if sandbox.IsInTmp(pattern) && !p.isUnknown(pattern) && len(p.glob(pattern)) == 0 {
			p.warn(option, "the daemon looks for %s on the host, and not in the private /tmp of the program: "+
				"move it elsewhere, such as to a runtime_directory", pattern)
		}
	}
	// The loader has already reported syntax errors in these options.
	v, _ := p.option("env_files")
	files, _ := process.ParseEnvFiles(v.Text)
	for _, file := range files {
		warnIfMissing("env_files", file.Path)
	}
	v, _ = p.option("secret_env")
	secrets, _ := process.ParseSecrets(v.Text)
	for _, secret := range secrets {
		warnIfMissing("secret_env", secret.Path)
	}
	v, _ = p.option("restart_on_change")
	patterns, _ := process.ParsePatterns(v.Text)
	for _, pattern := range patterns {
		warnIfMissing("restart_on_change", pattern)
	}
	if device := p.source.section("device"); device.is("legacy_locks", true) {
		device.warn("legacy_locks", "the daemon does not see the locks that [%s] takes in its "+
			"private /tmp: let it use the lock file of its application", p.name)
	}
}

// checkSocketFolders checks the Unix sockets that a program lists in its "sockets" option. It warns if the
// folder of a socket does not exist, and neither the daemon nor a pre_start command can create that folder.
func checkSocketFolders(p *program) {
	if v, _ := p.option("pre_start"); v.Text != "" { // The command may create the folder.
		return
	}
	v, _ := p.option("sockets")
	for _, item := range ini.List(v.Text) {
		_, path, isUnix := strings.Cut(item, "unix://")
		dir := filepath.Dir(path)
		if !isUnix || !filepath.IsAbs(dir) || !p.isMissing(dir) || p.system().Root || p.isInOwnFolder(dir) {
			continue
		}
		above := filepath.Dir(dir)
		for above != "/" && p.isMissing(above) {
			above = filepath.Dir(above)
		}
		if p.isWritableOnlyByRoot(above) {
			p.warn("sockets", "%s is not on this machine, and a daemon without root cannot create it in %s, so "+
				"each start fails: create it for the user of the daemon, or choose another path", dir, above)
		}
	}
}

func (m Machine) isWritableOnlyByRoot(path string) bool {
	info, err := m.stat(path)
	if err != nil {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stat.Uid == 0 && info.Mode()&0o022 == 0
}

// protection returns the options that control which files the program may access. It ignores errors, which the
// loader reports.
func (p *program) protection() process.Protection {
	names := func(option string) []string {
		v, _ := p.option(option)
		names, _ := process.ParseFolderNames(v.Text)
		return names
	}
	return process.Protection{
		Protect:    p.is("protect", true),
		PrivateTmp: p.is("private_tmp", true),
		Writable:   p.paths("writable"),
		Readable:   p.paths("readable"),
		State:      names("state_directory"),
		Runtime:    names("runtime_directory"),
	}
}

func (p *program) paths(option string) []string {
	v, _ := p.option(option)
	paths, _ := process.ParsePaths(v.Text)
	return paths
}

func (p *program) hasPrivateTmp() bool {
	return p.is("private_tmp", true) || p.is("protect", true) && p.system().Mounts
}

// ownFolders returns the program's state and runtime directories that path could refer to. Without root, they
// are inside the daemon's state directory, which is unknown here, so every ancestor of path is tried as the
// state directory.
func (p *program) ownFolders(path string) (folders []string) {
	protection, system := p.protection(), p.system()
	if system.Root {
		return system.Folders(&protection, "")
	}
	for dir := filepath.Dir(path); dir != "/" && dir != "/var"; dir = filepath.Dir(dir) {
		folders = append(folders, system.Folders(&protection, dir)...)
	}
	return folders
}

// makesFolder reports whether the daemon creates a folder before it starts the program.
func (p *program) makesFolder(path string) bool {
	return slices.ContainsFunc(p.ownFolders(path), func(own string) bool { return sandbox.Contains(path, own) })
}

// isInOwnFolder reports whether a path is in a state or runtime folder of the program.
func (p *program) isInOwnFolder(path string) bool {
	return slices.ContainsFunc(p.ownFolders(path), func(own string) bool { return sandbox.Contains(own, path) })
}

// system returns the sandboxing features that are available to the daemon after it has switched to its
// configured user.
func (s *source) system() sandbox.System {
	system := sandbox.ThisSystem()
	if user, _ := s.section("supervisord").option("user"); user.Text != "" {
		if daemon := findAccount(user.Text); daemon != nil && daemon.uid != 0 {
			system.Root = false
			system.Mounts = false
		}
	}
	return system
}
