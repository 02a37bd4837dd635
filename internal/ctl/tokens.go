package ctl

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"golang.org/x/crypto/bcrypt"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// passwd prints the hash of a password. No daemon is needed.
func passwd(ctx context.Context, c *control, _ *invocation) error {
	password, err := c.newPassword(ctx)
	if err == nil && password == "" {
		err = errors.New("the password is empty")
	}
	var hash []byte
	if err == nil {
		hash, err = bcrypt.GenerateFromPassword([]byte(password), bcrypt.DefaultCost)
	}
	switch {
	case errors.Is(err, context.Canceled):
		return err
	case errors.Is(err, io.EOF):
		err = errors.New("there is no password on standard input")
	}
	if err != nil {
		c.refuse(exitInvalidArgs, "passwd: %s", err)
		return nil
	}
	c.printf("password=%s", hash)
	return nil
}

// newPassword asks twice on a terminal, and reads a line elsewhere.
func (c *control) newPassword(ctx context.Context) (string, error) {
	if !c.console.InputIsTerminal() {
		line, err := c.console.ReadPlainLine(ctx)
		return strings.TrimSuffix(line, "\r"), err // the end of a line on Windows
	}
	password, err := c.console.ReadPassword(ctx, "Password: ")
	if err != nil {
		return "", err
	}
	again, err := c.console.ReadPassword(ctx, "Again: ")
	if err == nil && again != password {
		err = errors.New("the two are not the same")
	}
	return password, err
}

// tokenVerbs are what can be done with tokens, as commands of their own.
func tokenVerbs() commandTable {
	return commandTable{{
		title: "",
		commands: []command{
			{
				name:  "create",
				least: 1,
				most:  1,
				wants: "takes one name",
				run:   createToken,
				flags: []flag{
					{long: "role", kind: rpc.String, value: "ROLE", about: "read, operate or admin"},
					{long: "programs", kind: rpc.String, value: "PATTERNS", about: "limit the token to these programs"},
					expiresFlag},
			},
			{name: "list", wants: "takes no name", check: upcheck, run: listTokens, flags: []flag{outputFlag}},
			{name: "revoke", least: 1, most: 1, wants: "takes one name", check: upcheck, run: revokeToken},
		},
	}}
}

// findTokenVerb returns a subcommand of token under its full name, or nil.
func findTokenVerb(word string) *command {
	verb := tokenVerbs().find(word)
	if verb != nil {
		verb.name = "token " + verb.name
	}
	return verb
}

func token(ctx context.Context, c *control, in *invocation) error {
	var verb *command
	if len(in.names) > 0 {
		verb = findTokenVerb(in.names[0])
	}
	if verb == nil {
		c.refuse(exitInvalidArgs, "token: takes create, list or revoke")
		return nil
	}
	err := c.run(ctx, verb, in.names[1:])
	switch {
	case isFault(err, rpc.BadName):
		c.refuse(exitGeneric, "ERROR: there is no token %s", reason(err))
	case isFault(err, rpc.AlreadyAdded):
		c.refuse(exitGeneric, "ERROR: there is a token %s already", reason(err))
	case isFault(err, rpc.IncorrectParameters):
		c.refuse(exitInvalidArgs, "%s: %s", verb.name, reason(err))
	default:
		return err
	}
	return nil
}

func createToken(ctx context.Context, c *control, in *invocation) error {
	for _, m := range in.members { // a variable that is not set must not make a token for everything
		if text, _ := m.Value.(string); strings.Trim(text, ", ") == "" {
			c.refuse(exitInvalidArgs, "%s: --%s: it is empty", in.name, m.Name)
			return nil
		}
	}
	if ok, err := upcheck(ctx, c); err != nil || !ok {
		return err
	}
	var secret string
	err := c.call(ctx, "ops.token_create", &secret, in.names[0], in.members)
	if err == nil {
		c.printf("%s", secret)
	}
	return err
}

func revokeToken(ctx context.Context, c *control, in *invocation) error {
	return c.call(ctx, "ops.token_revoke", nil, in.names[0])
}

// nodeOfToken returns the node that made a token, or "" if that is not known. Earlier releases send no such member.
func nodeOfToken(token record) string {
	node, _ := token.value("node").(string)
	return node
}

func listTokens(ctx context.Context, c *control, _ *invocation) error {
	list, err := c.records(ctx, "ops.token_list")
	if err != nil {
		return err
	}
	columns := []column{
		{title: "NAME", width: 0},
		{title: "ROLE", width: 0},
		{title: "PROGRAMS", width: 0},
		{title: "EXPIRES", width: 0},
		{title: "CREATED", width: 0},
		{title: "BY", width: 0},
		{title: "NODE", width: ragged},
	}
	return c.showRecords(list, nil, columns, func(t record) []string {
		cells := []string{t.text("name"), t.text("role"), t.text("programs"), moment(t.text("expires"), false),
			moment(t.text("created"), false), t.text("by"), nodeOfToken(t)}
		for i, cell := range cells {
			cells[i] = cmp.Or(console.Sanitize(cell), "-")
		}
		return cells
	})
}
