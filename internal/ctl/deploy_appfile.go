package ctl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/rpc"
)

// appFile is the configuration that a deploy sends.
type appFile struct {
	config.MergedApp
	// file goes into the archive as supvisors.conf, whatever the names of its sources are.
	file archive.File
	// sources has the paths of the merged files. It is nil for the file of an archive.
	sources []string
	// disclosures holds the warnings about the file that the roll-out withholds from other users.
	disclosures ops.Disclosures
}

// readAppFile reads and merges the files that -f names, or else the app file of a folder.
func readAppFile(paths []string, folder string) (*appFile, error) {
	if len(paths) == 0 {
		paths = []string{filepath.Join(folder, config.AppFile)}
	}
	file := archive.File{Name: config.AppFile, Mode: 0o644}
	var layers []config.AppLayer
	for _, path := range paths {
		layer, info, err := readAppLayer(path)
		if err != nil {
			return nil, err
		}
		layers = append(layers, layer)
		// The mask keeps a private file private, and corrects the mode 0666 that Windows reports.
		file.Mode &= info.Mode()
		file.Modified = info.ModTime()
	}
	merged, err := config.MergeAppLayers(layers)
	if err != nil {
		return nil, err
	}
	merged.Warnings = append(merged.Warnings, findDroppedModes(layers, folder)...)
	file.Content = merged.Text
	return &appFile{MergedApp: merged, file: file, sources: paths}, nil
}

// undoConversions converts the uploaded app file to LF line endings if Git would convert any file that was merged into
// it. The keys of conversions are relative to folder, which is absolute.
func (a *appFile) undoConversions(folder string, conversions map[string]archive.Conversion) {
	for _, source := range a.sources {
		name, err := filepath.Abs(source)
		if err == nil {
			name, err = filepath.Rel(folder, name)
		}
		if err == nil && conversions[filepath.ToSlash(name)].HasCRLF {
			a.file.Content = bytes.ReplaceAll(a.Text, []byte("\r\n"), []byte("\n"))
		}
	}
}

func readAppLayer(path string) (layer config.AppLayer, info fs.FileInfo, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return layer, nil, fmt.Errorf("there is no app file %s: run supervisorctl init, "+
			"write one with a section [app:NAME], or name another with -f", path)
	}
	if err != nil {
		return layer, nil, err
	}
	defer f.Close()
	info, err = f.Stat()
	if err != nil {
		return layer, nil, err
	}
	// Read one byte past the limit, so that MergeAppLayers can detect and refuse an oversized file.
	text, err := io.ReadAll(io.LimitReader(f, config.MaxAppFileBytes+1))
	return config.AppLayer{Path: path, Text: text}, info, err
}

// deployInput holds what deploy reads before it connects, because the app file may name the cluster.
type deployInput struct {
	// upload is nil for --back and --follow.
	upload *upload
	// app is nil if the command line has the name of the app or the release.
	app *appFile
}

func (d *deployInput) close() {
	if d.upload != nil {
		d.upload.close()
	}
}

// readDeployInput sets in.input. It returns false after printing why that has failed.
func readDeployInput(ctx context.Context, c *control, in *invocation) (ok bool, err error) {
	if len(in.names) == 0 {
		in.names = []string{"."}
	}
	path, status := in.names[0], exitGeneric
	switch isUpload := !in.isSet("back") && !in.isSet("follow"); {
	case !isUpload && isPath(path):
		status = exitInvalidArgs
		in.input.app, err = readAppFile(in.texts("file"), path)
	case isUpload && len(in.names) == 1:
		in.input.upload, err = c.openUpload(path)
		if errors.Is(err, fs.ErrNotExist) {
			status = exitInvalidArgs
			err = fmt.Errorf("there is no folder or archive %s; if this is "+
				"the name of a release, add an archive, a folder, --back or --follow", path)
		}
		if err == nil {
			in.input.app, err = in.input.upload.readAppFile(ctx, in.texts("file"))
		}
		if err != nil && in.texts("file") == nil && isMistakenForPath(path) {
			err = fmt.Errorf("%s is the app of the current folder: write deploy without a name", path)
		}
	case isUpload:
		in.input.upload, err = c.openUpload(in.names[1])
	}
	if bad, ok := errors.AsType[*config.Error](err); ok {
		err = bad.Reveal() // The errors quote only the user's own files.
	}
	if err != nil {
		return false, c.failDeploy(status, err)
	}
	return true, nil
}

// isMistakenForPath reports whether a word is the name of the current folder's app, and not the path of another app.
// Many projects have a subfolder with their own name.
func isMistakenForPath(word string) bool {
	_, err := os.Stat(filepath.Join(word, config.AppFile))
	return err != nil && word == readFolderApp()
}

// relocateResponse replaces the positions in a merged file, which the user has never seen, with those in its sources.
// It also restores the warnings that are withheld from other users. The receiver may be nil.
func (a *appFile) relocateResponse(r any, err error) (any, error) {
	if a == nil || a.Origins == nil && a.disclosures == nil {
		return r, err
	}
	if fault, ok := errors.AsType[*rpc.Fault](err); ok {
		fault.Text = a.relocateText(fault.Text)
	}
	return a.relocateValue(r), err
}

// decodeStartedDeploy returns the roll-out that an upload has begun, with the full text in place of each redacted
// warning. It saves the full texts in a.disclosures for later responses. The receiver may be nil.
func (a *appFile) decodeStartedDeploy(raw any) (ops.Rollout, error) {
	started, err := decodeResult[ops.StartedDeploy]("the upload", raw)
	if err != nil || a == nil {
		return started.Rollout, err
	}
	a.disclosures = started.Disclosures
	withoutOrigins := appFile{disclosures: a.disclosures} // The positions in raw are already relocated.
	return decodeResult[ops.Rollout]("the upload", withoutOrigins.relocateValue(raw))
}

// relocateValue changes structs and arrays in place.
func (a *appFile) relocateValue(value any) any {
	switch v := value.(type) {
	case string:
		return a.disclosures.Apply(a.relocateText(v))
	case []any:
		for i := range v {
			v[i] = a.relocateValue(v[i])
		}
	case rpc.Map:
		for i := range v {
			v[i].Value = a.relocateValue(v[i].Value)
		}
	}
	return value
}

// appFilePosition matches a position in an app file, which daemons write with or without the name of the app.
var appFilePosition = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`([\w./-]*)` + regexp.QuoteMeta(config.AppFile) + `:(\d+)`)
})

func (a *appFile) relocateText(text string) string {
	if a.Origins == nil {
		return text
	}
	// Supervisor's messages name the file again after the position.
	text = strings.ReplaceAll(text, " (file: "+ini.Repr(a.Name+"/"+config.AppFile)+")", "")
	return appFilePosition().ReplaceAllStringFunc(text, func(position string) string {
		match := appFilePosition().FindStringSubmatch(position)
		line, err := strconv.Atoi(match[2])
		if err != nil || match[1] != "" && match[1] != a.Name+"/" {
			return position
		}
		return a.Relocate(ini.Position{File: match[1] + config.AppFile, Line: line}).String()
	})
}
