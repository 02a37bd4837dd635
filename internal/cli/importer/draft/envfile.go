package draft

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/envfile"
	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// EnvFile is an environment file as the daemon parses it. Its values never appear in the importer's output.
type EnvFile struct {
	Values    map[string]string
	Variables []envfile.Variable
	warnings  []envfile.Warning
}

// EnvDialect describes how another process manager parses environment files.
type EnvDialect struct {
	// Agrees reports whether the manager gives a variable the same value as the daemon does.
	Agrees func(envfile.Variable) bool
	// Differences is a sentence that names the manager and what it does differently.
	Differences string
}

// ReadEnvFile reads an environment file with the daemon's parser.
func ReadEnvFile(path string) (EnvFile, error) {
	file := EnvFile{Values: map[string]string{}}
	info, err := os.Stat(path)
	if err != nil {
		return file, ReadError(path, err)
	}
	if !info.Mode().IsRegular() || info.Size() > envfile.MaxSize {
		return file, fmt.Errorf("%s: it is not a regular file of at most %d MB. Check the path", path,
			envfile.MaxSize>>20)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return file, ReadError(path, err)
	}
	text, err := textfile.Decode(path, string(data))
	if bad, ok := errors.AsType[*textfile.Error](err); ok {
		file.warnings = []envfile.Warning{{Line: bad.Line, Text: "each start fails, because " + bad.Err.Error()}}
		return file, nil
	}
	file.Variables, file.warnings = envfile.Parse(text)
	for _, v := range file.Variables {
		file.Values[v.Name] = v.Value
	}
	return file, nil
}

// NoteDifferences records in s the lines that the daemon cannot parse, or parses differently from dialect.
func (file EnvFile) NoteDifferences(s *Setting, dialect EnvDialect) {
	const maxLines = 10
	var lines []string
	for _, v := range file.Variables {
		if !dialect.Agrees(v) {
			lines = append(lines, strconv.Itoa(v.Line))
		}
	}
	if len(lines) > maxLines {
		lines = append(lines[:maxLines], "and more")
	}
	if len(lines) > 0 {
		s.Differ("unlike the daemon, %s. Check line %s", dialect.Differences, strings.Join(lines, ", "))
	}
	for _, w := range file.warnings[:min(len(file.warnings), 1)] {
		s.Differ("line %d: %s", w.Line, w.Text)
	}
}

// Unquote removes one pair of quotes around a text.
func Unquote(text string) string {
	if n := len(text); n > 1 && text[0] == text[n-1] && (text[0] == '"' || text[0] == '\'') {
		return text[1 : n-1]
	}
	return text
}

// AddDotEnv reads the .env file next to a source file. The returned setting is nil if there is no such file.
func (t *Translation) AddDotEnv(beside Source, dialect EnvDialect) (*Setting, EnvFile) {
	path := filepath.Join(filepath.Dir(beside.Path), ".env")
	if !IsFile(path) {
		return nil, EnvFile{}
	}
	s := &Setting{File: path, Line: 1, Name: ".env", Value: Absolute(path)}
	t.Settings = append(t.Settings, s)
	s.Keep("env_files")
	file, err := ReadEnvFile(path)
	if err != nil {
		s.Differ("%v", err)
	}
	file.NoteDifferences(s, dialect)
	return s, file
}
