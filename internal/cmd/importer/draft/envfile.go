package draft

import (
	"path/filepath"
	"strings"
)

// EnvFile is what the translation must know of a file of variables. Its values never reach the output.
type EnvFile struct {
	Values map[string]string
	odd    int // the first line that the daemon reads otherwise than other tools, 0 for none
}

func ReadEnvFile(path string) (EnvFile, error) {
	f, err := ReadSource(path)
	file := EnvFile{Values: map[string]string{}}
	for _, s := range f.Statements() {
		name, value, _ := strings.Cut(strings.TrimPrefix(s.Value, "export "), "=")
		value = strings.TrimSpace(value)
		plain := Unquote(value)
		unclosed := plain == value && strings.IndexAny(value, `"'`) == 0
		escaped := strings.Contains(value, `\`) && value[0] != '\''
		if file.odd == 0 && (unclosed || escaped) {
			file.odd = s.Line
		}
		file.Values[strings.TrimSpace(name)] = plain
	}
	return file, err
}

// Unquote removes one pair of quotes around a text.
func Unquote(text string) string {
	if n := len(text); n > 1 && text[0] == text[n-1] && (text[0] == '"' || text[0] == '\'') {
		return text[1 : n-1]
	}
	return text
}

func (file EnvFile) NoteOddLine(s *Setting) {
	if file.odd > 0 {
		s.Differ("the daemon reads no escapes, comments after quotes, or values of several lines. Check line %d",
			file.odd)
	}
}

// AddDotEnv reads the file .env of a folder. The setting is nil if there is none.
func (t *Translation) AddDotEnv(beside Source) (*Setting, EnvFile) {
	path := filepath.Join(filepath.Dir(beside.Path), ".env")
	if !IsFile(path) {
		return nil, EnvFile{}
	}
	s := &Setting{File: path, Line: 1, Name: ".env", Value: Absolute(path)}
	t.Settings = append(t.Settings, s)
	s.Keep("env_files")
	file, err := ReadEnvFile(path)
	if file.NoteOddLine(s); err != nil {
		s.Differ("%v", err)
	}
	return s, file
}
