package join

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/setaside"
	"github.com/supvisors/supvisors/internal/state"
)

// tokenList is the part of setaside.TokensFile that this command reads.
type tokenList struct {
	Tokens []struct {
		Name string `json:"name"`
		Sum  string `json:"sum"` // Sum is empty if the token was revoked.
	} `json:"tokens"`
}

// readTokens returns the tokens in the state folder. An unreadable file yields none, and is set aside all the same.
func (h *host) readTokens() tokenList {
	for _, path := range state.Locations(h.stateDir, setaside.TokensFile) {
		var stored tokenList
		if data, err := os.ReadFile(path); err == nil && json.Unmarshal(data, &stored) == nil {
			return stored
		}
	}
	return tokenList{}
}

// previewTokens names the tokens that the host will lose.
func (c *command) previewTokens(h *host) {
	if !h.isOutsider {
		return
	}
	var names []string
	for _, token := range h.readTokens().Tokens {
		if token.Sum == "" {
			token.Name += " (revoked)"
		}
		names = append(names, token.Name)
	}
	if len(names) > 0 {
		fmt.Fprintf(c.out, "A host brings no credentials into a cluster, so joining sets aside these tokens: %s.\n",
			strings.Join(names, ", "))
	}
}

// setAsideTokens moves the tokens of a host from outside the cluster away, and says how to log in again.
func (c *command) setAsideTokens(h *host) error {
	if !h.isOutsider {
		return nil
	}
	paths, err := setaside.MoveTokens(h.stateDir)
	if err != nil {
		return fmt.Errorf("cannot set aside the tokens of this host: %w", err)
	}
	if len(paths) > 0 {
		fmt.Fprintf(c.out, `The tokens of this host are set aside in %s.
Saved logins, token files and scripts that use them need a token of the cluster. To log in again, run this on a node,
and give the result to supervisorctl login:

    supervisorctl token create NAME --role admin --login

`, strings.Join(paths, " and "))
	}
	return nil
}

// checkLoginSurvives returns an error if this command could not call the daemon after the reload, because it logs in
// with a token that it sets aside.
func (h *host) checkLoginSurvives() error {
	server, err := clientConfig(h.next)
	if err == nil && h.isOutsider && server.User == config.TokenUser {
		return fmt.Errorf("the login in [supervisorctl] is a token, which joining sets aside: "+
			"set username and password of an admin in %s, or leave --restart out", h.cfg.Path)
	}
	return err
}
