package gitrepo

import (
	"cmp"
	"context"
	"errors"
	"path"
	"runtime"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/archive"
)

// lineEndsTimeout is longer than Timeout, because Git reads every file to find its line ends.
const lineEndsTimeout = 2 * time.Minute

var errLineEndsTimeout = errors.New("git ls-files --eol did not finish within 2 minutes")

// FindConversions returns the files that differ from their stored form because of Git's settings. The keys are relative
// paths with slashes. An ordinary checkout on Linux or macOS has no such files. After an error, the result is
// incomplete.
func (f Files) FindConversions(ctx context.Context) (conversions map[string]archive.Conversion, err error) {
	if runtime.GOOS == "windows" { // There, a repository that Git could not list probably has conversions.
		err = f.GitErr
	}
	ctx, cancel := context.WithTimeoutCause(ctx, lineEndsTimeout, errLineEndsTimeout)
	defer cancel()
	conversions = map[string]archive.Conversion{}
	for _, r := range f.repositories {
		err = cmp.Or(err, r.addConversions(ctx, conversions))
	}
	return conversions, err
}

func (r *repository) addConversions(ctx context.Context, conversions map[string]archive.Conversion) error {
	const isWindows = runtime.GOOS == "windows"
	s, err := readSettings(ctx, r.dir)
	if err != nil {
		return err
	}
	lacksLinks := s.isOff("core.symlinks") || isWindows && !s.isOn("core.symlinks")
	lacksModes := s.isOff("core.filemode") || isWindows
	for _, e := range r.index {
		switch {
		case e.mode == linkMode && lacksLinks:
			conversions[path.Join(r.prefix, e.name)] = archive.Conversion{IsLink: true}
		case e.mode == executableMode && lacksModes:
			conversions[path.Join(r.prefix, e.name)] = archive.Conversion{IsExecutable: true}
		}
	}
	if !isWindows && !s.isOn("core.autocrlf") && !s.is("core.eol", "crlf") {
		return nil
	}
	output, err := runGitWithInput(ctx, r.dir, "", "ls-files", "-z", "--eol", "--cached", "--others", "--exclude-standard")
	hasAutoCRLF := s.isOn("core.autocrlf") || s.is("core.autocrlf", "input")
	for _, record := range splitRecords(output) {
		if info, name, _ := strings.Cut(record, "\t"); needsLF(info, hasAutoCRLF) {
			name = path.Join(r.prefix, name)
			c := conversions[name]
			c.HasCRLF = true
			conversions[name] = c
		}
	}
	return err
}

// needsLF decides about a file by what ls-files --eol prints, such as "i/lf w/crlf attr/text=auto eol=lf": the line
// ends in the index, those on disk, and the attributes. Binary content is never converted, whatever its attributes are.
func needsLF(info string, hasAutoCRLF bool) bool {
	fields := strings.Fields(info)
	if len(fields) < 3 {
		return false
	}
	index, disk, attribute := fields[0], fields[1], fields[2]
	switch {
	case disk != "w/crlf" && disk != "w/mixed", fields[len(fields)-1] == "eol=crlf":
		return false
	case attribute == "attr/text":
		return true
	case attribute == "attr/text=auto", attribute == "attr/" && hasAutoCRLF:
		return index == "i/lf" || index == "i/none" || index == "i/" // Git keeps CRLF that is already committed.
	}
	return false
}
