package ctl

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"unicode"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// tokenVariable is the environment variable that holds a token.
const tokenVariable = "SUPVISORS_TOKEN"

// loadToken uses an API token as the login, if one is given. The command line takes precedence over the
// environment, and the environment over the configuration. given holds the command-line options by their long
// names.
func (o *options) loadToken(given map[string]string) error {
	_, hasUser := given["username"]
	_, hasPassword := given["password"]
	path, hasFile := given["token-file"]
	token, hasVariable := os.LookupEnv(tokenVariable)
	switch {
	case hasFile && (hasUser || hasPassword):
		return errors.New("--token-file is a login by itself; omit -u and -p")
	case hasUser || hasPassword:
		return nil
	case hasFile:
		return o.readTokenFile("--token-file", path)
	case hasVariable:
		return o.useToken(tokenVariable, token)
	case o.tokenFile != "":
		return o.readTokenFile("token_file", o.tokenFile)
	}
	return nil
}

func (o *options) readTokenFile(option, path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("%s: %w", option, err)
	}
	text, err := textfile.Decode(path, string(data))
	if err != nil {
		return fmt.Errorf("%s: %w", option, err)
	}
	return o.useToken(option+" "+path, text)
}

// useToken sets a token as the login. It rejects an empty token, so that a missing secret in a CI pipeline does
// not fall back to another login.
func (o *options) useToken(source, text string) error {
	token := strings.TrimSpace(text)
	if token == "" || strings.ContainsFunc(token, unicode.IsSpace) {
		return fmt.Errorf("%s must hold one token, as supervisorctl token create prints it", source)
	}
	o.username = config.TokenUser
	o.password = token
	return nil
}
