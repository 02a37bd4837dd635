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

// passwd reads a password and prints its bcrypt hash. It does not contact the daemon.
func passwd(ctx context.Context, c *control, _ *invocation) error {
	password, err := c.readNewPassword(ctx)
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
		c.failOnStderr(exitInvalidArgs, "passwd: %s", err)
		return nil
	}
	c.printf("password=%s", hash)
	return nil
}

// readNewPassword prompts for a password twice on a terminal. Without a terminal, it reads one line.
func (c *control) readNewPassword(ctx context.Context) (string, error) {
	if !c.console.InputIsTerminal() {
		line, err := c.console.ReadPlainLine(ctx)
		return strings.TrimSuffix(line, "\r"), err // Files from Windows end their lines with CR LF.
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

// tokenVerbs returns the subcommands of the command token.
func tokenVerbs() commandTable {
	return commandTable{{
		commands: []command{
			{
				name:            "create",
				summary:         "print a new token, which is shown only once",
				example:         "ci --role operate --expires 30d",
				minArgs:         1,
				maxArgs:         1,
				argCountMessage: "takes one name",
				run:             createToken,
				flags: []flag{
					{long: "role", kind: rpc.String, placeholder: "ROLE", description: "read, operate or admin"},
					{
						long:        "programs",
						kind:        rpc.String,
						placeholder: "PATTERNS",
						description: "limit the token to these processes; for replicas, shop:web_*",
					},
					expiresFlag,
					{long: "login", kind: rpc.Boolean, isLocal: true, description: "print a string for supervisorctl login"},
					{long: "insecure", kind: rpc.Boolean, description: "with --login, allow a network without TLS"},
				},
			},
			{
				name:            "list",
				summary:         "list the tokens",
				example:         "--json",
				argCountMessage: "takes no name",
				check:           checkSupervisor,
				run:             listTokens,
				flags:           []flag{outputFlag},
			},
			{
				name:            "revoke",
				summary:         "revoke a token",
				example:         "ci",
				minArgs:         1,
				maxArgs:         1,
				argCountMessage: "takes one name",
				check:           checkSupervisor,
				run:             revokeToken,
			},
		},
	}}
}

// findTokenVerb returns a subcommand of token with its full name, such as "token create", or nil.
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
		c.failOnStderr(exitInvalidArgs, "token: takes create, list or revoke")
		return nil
	}
	err := c.runCommand(ctx, verb, in.names[1:])
	switch {
	case isFault(err, rpc.BadName):
		c.failOnStderr(exitGeneric, "ERROR: there is no token %s", errorReason(err))
	case isFault(err, rpc.AlreadyAdded):
		c.failOnStderr(exitGeneric, "ERROR: there is a token %s already", errorReason(err))
	case isFault(err, rpc.IncorrectParameters):
		c.failOnStderr(exitInvalidArgs, "%s: %s", verb.name, errorReason(err))
	default:
		return err
	}
	return nil
}

func createToken(ctx context.Context, c *control, in *invocation) error {
	// Empty values are rejected, so that an unset variable in a script cannot create an unrestricted token.
	for _, m := range in.rpcOptions {
		if text, isText := m.Value.(string); isText && strings.Trim(text, ", ") == "" {
			c.failOnStderr(exitInvalidArgs, "%s: --%s: it is empty", in.name, m.Name)
			return nil
		}
	}
	method := "ops.token_create"
	if in.isSet("login") {
		method = "ops.login_create"
	} else if in.isSet("insecure") {
		c.failOnStderr(exitInvalidArgs, "%s: --insecure needs --login", in.name)
		return nil
	}
	if ok, err := checkSupervisor(ctx, c); err != nil || !ok {
		return err
	}
	var secret string
	err := c.call(ctx, method, &secret, in.names[0], in.rpcOptions)
	if in.isSet("login") && (isFault(err, rpc.Failed) || isFault(err, rpc.UnknownMethod)) {
		return c.reportPlainly(in, err)
	}
	if err == nil {
		c.printf("%s", secret)
	}
	return err
}

func revokeToken(ctx context.Context, c *control, in *invocation) error {
	return c.call(ctx, "ops.token_revoke", nil, in.names[0])
}

// nodeOfToken returns the node that created a token. It returns "" for tokens from earlier releases, which lack
// this field.
func nodeOfToken(token record) string {
	node, _ := token.value("node").(string)
	return node
}

func listTokens(ctx context.Context, c *control, _ *invocation) error {
	list, err := c.callRecords(ctx, "ops.token_list")
	if err != nil {
		return err
	}
	columns := []column{
		{title: "NAME"},
		{title: "ROLE"},
		{title: "PROGRAMS"},
		{title: "EXPIRES"},
		{title: "CREATED"},
		{title: "BY"},
		{title: "NODE", width: ragged},
	}
	return c.showRecords(list, nil, columns, func(t record) []string {
		cells := []string{t.text("name"), t.text("role"), t.text("programs"), formatTime(t.text("expires"), false),
			formatTime(t.text("created"), false), t.text("by"), nodeOfToken(t)}
		for i, cell := range cells {
			cells[i] = cmp.Or(console.Sanitize(cell), "-")
		}
		return cells
	})
}
