package importer

import (
	"path/filepath"
	"strings"
)

// envFile is what the translation must know of a file of variables. Its values never reach the output.
type envFile struct {
	values map[string]string
	odd    int // the first line that the daemon reads otherwise than other tools, 0 for none
}

func readEnvFile(path string) (envFile, error) {
	f, err := readSource(path)
	file := envFile{values: map[string]string{}}
	for _, s := range f.statements() {
		name, value, _ := strings.Cut(strings.TrimPrefix(s.value, "export "), "=")
		value = strings.TrimSpace(value)
		plain := unquote(value)
		unclosed := plain == value && strings.IndexAny(value, `"'`) == 0
		escaped := strings.Contains(value, `\`) && value[0] != '\''
		if file.odd == 0 && (unclosed || escaped) {
			file.odd = s.line
		}
		file.values[strings.TrimSpace(name)] = plain
	}
	return file, err
}

// unquote removes one pair of quotes around a text.
func unquote(text string) string {
	if n := len(text); n > 1 && text[0] == text[n-1] && (text[0] == '"' || text[0] == '\'') {
		return text[1 : n-1]
	}
	return text
}

func (file envFile) noteOddLine(s *setting) {
	if file.odd > 0 {
		s.differ("the daemon reads no escapes, comments after quotes, or values of several lines. Check line %d",
			file.odd)
	}
}

// addDotEnv reads the file .env of a folder. The setting is nil if there is none.
func (t *translation) addDotEnv(beside source) (*setting, envFile) {
	path := filepath.Join(filepath.Dir(beside.path), ".env")
	if !isFile(path) {
		return nil, envFile{}
	}
	s := &setting{file: path, line: 1, name: ".env", value: absolute(path)}
	t.settings = append(t.settings, s)
	s.keep("env_files")
	file, err := readEnvFile(path)
	if file.noteOddLine(s); err != nil {
		s.differ("%v", err)
	}
	return s, file
}
