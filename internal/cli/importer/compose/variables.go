package compose

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// setDotEnv makes the program read the .env file. If that file does not exist yet, dotEnv is nil, and the
// program reads the file once it is created.
func (c *composeProcess) setDotEnv(dotEnv *draft.Setting, folder string) {
	switch {
	case c.Last("is_dotenv_disabled").IsTrue():
		c.dotEnv = draft.EnvFile{}
	case dotEnv != nil:
		c.p.Extend("env_files", dotEnv.Value, dotEnv)
	default:
		c.p.Extend("env_files", "-"+filepath.Join(folder, ".env"), nil)
	}
}

// noteReferences reports each ${NAME} in text that would get a different value under the daemon.
// process-compose expands it while loading the file, from .env or else from the user's shell, and ignores the
// "environment" key.
func (c *composeProcess) noteReferences(text string, s *draft.Setting) {
	if !c.expands() {
		return
	}
	for _, after := range strings.Split(strings.ReplaceAll(text, "$$", ""), "${")[1:] {
		rest := strings.TrimLeft(after, draft.Letters+draft.Digits+"_")
		name := strings.TrimSuffix(after, rest)
		_, isInDotEnv := c.dotEnv.Values[name]
		_, isConfigured := c.p.Getenv(name)
		_, isInShell := os.LookupEnv(name)
		hasDefault := !strings.HasPrefix(rest, "}")
		switch {
		case draft.Among(name, "HOME USER LOGNAME PWD"):
		case isConfigured:
			s.Differ("${%s} has the value of environment, which process-compose does not use for it. Check the value",
				name)
		case !isInDotEnv && (isInShell || !hasDefault):
			s.Differ("process-compose takes ${%s} from your shell, and the daemon does not. Add it to .env", name)
		}
	}
}

// addEnvFile translates env_file. In process-compose the file overrides the project's variables, but the
// daemon's environment option overrides the file. So the option keeps only the variables that the file does not
// define.
func (c *composeProcess) addEnvFile(s *draft.Setting, path string) {
	c.p.Extend("env_files", path, s)
	file, err := draft.ReadEnvFile(path)
	if err != nil {
		s.Differ("%v", err)
	}
	file.NoteDifferences(s, envDialect)
	for name := range file.Values {
		c.p.UnsetEnv(name)
	}
	overridden := map[string]bool{}
	for _, item := range c.Last("environment").Items() {
		name, _ := splitVariable(item)
		overridden[name] = true
	}
	var shadowing []string
	for _, item := range c.project.Last("environment").Items() {
		name, value := splitVariable(item)
		_, isInFile := file.Values[name]
		_, isExported := c.literal(value) // The command exports such a variable, so it overrides the file already.
		if !overridden[name] && (!isInFile || isExported) {
			shadowing = append(shadowing, name)
		}
	}
	if len(shadowing) > 0 {
		s.Differ("the file cannot override the project's %s. To set one in the file, remove it from this section",
			strings.Join(shadowing, ", "))
	}
}

// splitVariable returns the name and the value of an item of environment, which is a list or a mapping.
func splitVariable(item *draft.Setting) (name, value string) {
	if item.Name != "" {
		return item.Name, item.Value
	}
	name, value, _ = strings.Cut(item.Value, "=")
	return name, value
}

func (c *composeProcess) addVariables(s *draft.Setting) {
	s.Keep("environment")
	for _, item := range s.Items() {
		name, value := splitVariable(item)
		switch value, variable := c.literal(c.render(value, s)); {
		case !draft.IsVariableName(name) && (variable || !draft.ConsistsOf(name, draft.Letters+draft.Digits+"_.-")):
			s.LeaveOut("the item in line %d is not NAME=VALUE. Correct it", item.Line)
		case !variable:
			c.p.SetEnv(name, value, s)
		default:
			c.setup += "export " + name + "=" + value + "; "
		}
	}
}
