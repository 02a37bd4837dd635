package upload

import (
	"bytes"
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

// An AppFile is the configuration that a deploy sends.
type AppFile struct {
	config.MergedApp
	// file goes into the archive as supvisors.conf, whatever the names of its sources are.
	file archive.File
	// sources has the paths of the merged files. It is nil for the file of an archive.
	sources []string
	// disclosures holds the warnings about the file that the roll-out withholds from other users.
	disclosures ops.Disclosures
}

// ReadAppFile reads and merges the files that -f names, or else the app file of a folder.
func ReadAppFile(paths []string, folder string) (*AppFile, error) {
	if len(paths) == 0 {
		paths = []string{filepath.Join(folder, config.AppFile)}
	}
	file := archive.File{Name: config.AppFile, Mode: 0o644}
	var layers []config.AppLayer
	for _, path := range paths {
		layer, info, err := ReadAppLayer(path)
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
	return &AppFile{MergedApp: merged, file: file, sources: paths}, nil
}

// undoConversions converts the uploaded app file to LF line endings if Git would convert any file that was merged into
// it. The keys of conversions are relative to folder, which is absolute.
func (a *AppFile) undoConversions(folder string, conversions map[string]archive.Conversion) {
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

// ReadAppLayer reads one of the files that are merged into an app file.
func ReadAppLayer(path string) (layer config.AppLayer, info fs.FileInfo, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return layer, nil, fmt.Errorf("there is no app file %s: run supervisorctl init, "+
			"write one with a section [app:NAME], or name another with -f. "+
			"For a folder of configuration files without code, run supervisorctl apply", path)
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

// RelocateResponse replaces the positions in a merged file, which the user has never seen, with those in its sources.
// It also restores the warnings that are withheld from other users. The receiver may be nil.
func (a *AppFile) RelocateResponse(r any, err error) (any, error) {
	if a == nil || a.Origins == nil && a.disclosures == nil {
		return r, err
	}
	if fault, ok := errors.AsType[*rpc.Fault](err); ok {
		fault.Text = a.relocateText(fault.Text)
	}
	return a.relocateValue(r), err
}

// Disclose replaces each redacted warning in the response to an upload with its full text, and keeps the texts for
// RelocateResponse. The positions in the response must already be relocated.
func (a *AppFile) Disclose(disclosures ops.Disclosures, response any) any {
	a.disclosures = disclosures
	withoutOrigins := AppFile{disclosures: disclosures}
	return withoutOrigins.relocateValue(response)
}

// relocateValue changes structs and arrays in place.
func (a *AppFile) relocateValue(value any) any {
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

func (a *AppFile) relocateText(text string) string {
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
