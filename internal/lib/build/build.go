package build

import (
	"regexp"
	"runtime/debug"
	"slices"
	"sync"
)

// Version is the version of all programs of this module.
const Version = "0.8.0"

// Commit returns the commit that a program was built from, "" when the toolchain does not know it.
func Commit() string {
	info, _ := debug.ReadBuildInfo()
	return commitOf(info)
}

// UnknownCommit stands for the commit of a build without information from version control.
const UnknownCommit = "unknown commit"

// ShortCommit returns the first 12 digits of Commit, or UnknownCommit.
func ShortCommit() string {
	commit := Commit()
	if commit == "" {
		return UnknownCommit
	}
	return commit[:min(len(commit), 12)]
}

func commitOf(info *debug.BuildInfo) string {
	if info == nil {
		return ""
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return s.Value
		}
	}
	if m := pseudoVersion().FindStringSubmatch(info.Main.Version); m != nil {
		return m[1]
	}
	return ""
}

// String returns the version, followed by the commit if the Go toolchain recorded it: "0.3.0 (commit
// 1a2b3c4d5e6f, modified)".
func String() string {
	info, _ := debug.ReadBuildInfo()
	if from := origin(info); from != "" {
		return Version + " (" + from + ")"
	}
	return Version
}

// pseudoVersion matches the commit hash in a Go module pseudo-version, which "go install" records for an
// untagged commit.
var pseudoVersion = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\d{14}-([0-9a-f]{12})(\+|$)`)
})

// origin describes the source of a build: its commit, or the tag if "go install" fetched a tagged version.
func origin(info *debug.BuildInfo) string {
	if info == nil {
		return ""
	}
	if commit := commitOf(info); commit != "" {
		text := "commit " + commit[:min(len(commit), 12)]
		if slices.Contains(info.Settings, debug.BuildSetting{Key: "vcs.modified", Value: "true"}) {
			text += ", modified"
		}
		return text
	}
	if info.Main.Version != "(devel)" {
		return info.Main.Version
	}
	return ""
}
