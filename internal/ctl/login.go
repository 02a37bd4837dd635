package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/contexts"
	"github.com/supvisors/supvisors/rpc"
)

// storeCommand is a command that works on the user's contexts.
type storeCommand func(ctx context.Context, c *control, in *invocation, store contexts.Store) error

func (c *control) runWithStore(ctx context.Context, in *invocation, run storeCommand) error {
	store, err := contexts.UserStore()
	if err != nil {
		return err
	}
	return run(ctx, c, in, store)
}

func logIn(ctx context.Context, c *control, in *invocation) error {
	return c.runWithStore(ctx, in, addContext)
}

func logOut(ctx context.Context, c *control, in *invocation) error {
	return c.runWithStore(ctx, in, removeContext)
}

func manageContexts(ctx context.Context, c *control, in *invocation) error {
	if len(in.names) == 0 {
		return c.runWithStore(ctx, in, listContexts)
	}
	return c.runWithStore(ctx, in, chooseContext)
}

func validateLogin(in *invocation) *usageError {
	if err := contexts.CheckName(in.text("name")); err != nil && in.flagValues["name"] != nil {
		return in.usageErrorf("--name: %s", err)
	}
	if _, err := client.ParseProxy(in.text("proxy")); err != nil && in.flagValues["proxy"] != nil {
		return in.usageErrorf("--proxy: %s", err)
	}
	for _, address := range addedAddresses(in) {
		if err := client.CheckAddress(address); err != nil {
			return in.usageErrorf("--address: %s", err)
		}
	}
	return nil
}

func validateContext(in *invocation) *usageError {
	if len(in.names) > 0 && (len(in.names) != 2 || in.names[0] != "use" || in.text("output") != "") {
		return in.usageErrorf("write context [-o json] to list the contexts, or context use NAME to choose one")
	}
	return nil
}

func addedAddresses(in *invocation) []string {
	return strings.Fields(strings.ReplaceAll(in.text("address"), ",", " "))
}

// parseLogin returns the context that a login string describes. The given addresses precede those of the string.
func parseLogin(text string, addresses ...string) (contexts.Context, error) {
	l, err := login.Parse(text)
	if err != nil {
		return contexts.Context{}, err
	}
	for _, address := range l.Addresses {
		if err := client.CheckAddress(address); err != nil {
			return contexts.Context{}, fmt.Errorf("the login string has a wrong address: %w", err)
		}
		if !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	l.Addresses = nil
	return contexts.Context{Login: l, Addresses: addresses}, nil
}

// withAddedAddresses returns a new login string with the addresses that were added to the context in use. The daemon
// knows only the hosts' own addresses, which a client outside their network may be unable to reach.
func (c *control) withAddedAddresses(text string) string {
	l, err := login.Parse(text)
	if err != nil || c.cluster() == nil {
		return text
	}
	l.Addresses = c.cluster().Context().Addresses
	if len(l.Addresses) == 0 {
		return text
	}
	return l.Encode()
}

func addContext(ctx context.Context, c *control, in *invocation, store contexts.Store) error {
	text, err := c.readLoginString(ctx, in.names)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	added, err := parseLogin(text, addedAddresses(in)...)
	if err != nil {
		c.failOnStderr(exitInvalidArgs, "login: %s", err)
		return nil
	}
	l := added.Login
	added.Proxy = in.text("proxy")
	added.CACerts, err = c.authorityToSave(added)
	if err != nil {
		return err
	}
	cluster := client.NewCluster(client.ClusterConfig{Context: added, Username: config.TokenUser, Password: l.Token})
	defer cluster.Close()
	nodes, err := cluster.Connect(ctx)
	if err != nil {
		return c.reportFailedLogin(ctx, in, l, err)
	}
	name := in.text("name")
	if name == "" {
		name = c.chooseContextName(store, l)
	}
	previous, loadErr := store.Load(name)
	if err := store.Save(name, cluster.Context()); err != nil {
		return err
	}
	if loadErr == nil && previous.Login.Token != l.Token {
		c.notef("warning: this login replaces the earlier token %s in the context %s",
			console.Sanitize(previous.Login.TokenName), name)
	}
	c.printf("Logged in to %s.", console.Sanitize(strings.Join(nodeNames(nodes), ", ")))
	return c.makeCurrent(store, name)
}

// reportFailedLogin prints why no node has accepted a login, and names the flags that may help.
func (c *control) reportFailedLogin(ctx context.Context, in *invocation, l login.Login, err error) error {
	unavailable, ok := errors.AsType[*client.UnavailableError](err)
	err = c.reportNative(ctx, in.name, plainWording, err)
	if ok && unavailable.IsUnreachable && !unavailable.IsLoginRefused && in.text("address") == "" {
		_, port, _ := net.SplitHostPort(l.Nodes[0].Address) // login.Parse has checked the address.
		c.notef("If the server has a private address, as in most clouds, add its public one: --address HOST:%s", port)
	}
	if in.text("proxy") == "" && os.Getenv("HTTPS_PROXY")+os.Getenv("https_proxy") != "" {
		c.notef("HTTPS_PROXY has no effect; if the nodes are behind that proxy, add --proxy URL")
	}
	return err
}

// authorityToSave returns the absolute path of the file that --cacert names, or "" if the login has no use for it.
func (c *control) authorityToSave(added contexts.Context) (string, error) {
	if c.caCerts == "" {
		return "", nil
	}
	if warning := unusedAuthorityWarning(added); warning != "" {
		c.notef("warning: %s", warning)
		return "", nil
	}
	// Without this check, a wrong file would go unnoticed until the node's certificate is renewed.
	if _, err := client.LoadAuthorities(c.caCerts); err != nil {
		return "", err
	}
	return filepath.Abs(c.caCerts)
}

func (c *control) readLoginString(ctx context.Context, words []string) (string, error) {
	switch {
	case len(words) > 0 && words[0] != "-":
		return words[0], nil
	case c.console.InputIsTerminal():
		return c.console.ReadPassword(ctx, "Login string: ")
	}
	return c.console.ReadPlainLine(ctx)
}

// chooseContextName names a context after its first node. It adds a number if another login has that name. Only a
// token of the same name and cluster takes the place of an earlier one.
func (c *control) chooseContextName(store contexts.Store, l login.Login) string {
	base := l.Nodes[0].Name
	if contexts.CheckName(base) != nil {
		base = "cluster"
	}
	for name, n := base, 2; ; n++ {
		other, err := store.Load(name)
		isSameCluster := other.Login.Trust.Authority == l.Trust.Authority && slices.Contains(other.Login.Nodes, l.Nodes[0])
		// Without an authority, two hosts behind proxies can have the same name and the same loopback address.
		isRenewal := isSameCluster && l.Trust.Authority != "" && other.Login.TokenName == l.TokenName
		if err != nil || isRenewal || other.Login.Token == l.Token {
			return name
		}
		if isSameCluster {
			c.notef("The context %s keeps the login of %s; context use %[1]s returns to it.",
				name, console.Sanitize(other.Login.TokenName))
		}
		name = fmt.Sprintf("%s-%d", base, n)
	}
}

func nodeNames(nodes []login.Node) []string {
	names := make([]string, len(nodes))
	for i, node := range nodes {
		names[i] = node.Name
	}
	slices.Sort(names)
	return names
}

func chooseContext(_ context.Context, c *control, in *invocation, store contexts.Store) error {
	if _, err := store.Load(in.names[1]); err != nil {
		return err
	}
	return c.makeCurrent(store, in.names[1])
}

// makeCurrent makes a context the current one, also for the next commands of the interactive shell.
func (c *control) makeCurrent(store contexts.Store, name string) error {
	if err := store.SetCurrent(name); err != nil {
		return err
	}
	c.switchServer("")
	c.useContext(name, nil)
	c.printf("The current context is %s.", name)
	if _, ok := os.LookupEnv(loginVariable); ok {
		c.notef("warning: %s is set, and takes precedence over the current context", loginVariable)
	}
	return nil
}

func listContexts(_ context.Context, c *control, _ *invocation, store contexts.Store) error {
	names, err := store.Names()
	if err != nil {
		return err
	}
	current, err := store.Current()
	if err != nil {
		return err
	}
	list := []record{}
	for _, name := range names {
		saved, err := store.Load(name)
		if err != nil {
			c.failOnStderr(exitGeneric, "context: %s", err)
			continue
		}
		var addresses []string
		for _, node := range saved.Login.Nodes {
			addresses = append(addresses, node.Address)
		}
		slices.Sort(addresses)
		proxy := ""
		if parsed, err := client.ParseProxy(saved.Proxy); err == nil {
			proxy = parsed.Scheme + "://" + parsed.Host
		}
		list = append(list, record(rpc.Map{
			{Name: "name", Value: name},
			{Name: "current", Value: name == current},
			{Name: "nodes", Value: toAnySlice(nodeNames(saved.Login.Nodes))},
			{Name: "addresses", Value: toAnySlice(append(saved.Addresses, addresses...))},
			{Name: "proxy", Value: proxy},
		}))
	}
	columns := []column{{title: "CURRENT"}, {title: "NAME"}, {title: "NODES", width: ragged}}
	return c.showRecords(list, nil, columns, func(r record) []string {
		mark := ""
		if r.boolean("current") {
			mark = "*"
		}
		return []string{mark, r.text("name"), console.Sanitize(strings.Join(r.strings("nodes"), ", "))}
	})
}

func removeContext(_ context.Context, c *control, in *invocation, store contexts.Store) error {
	name, err := store.Current()
	switch {
	case len(in.names) > 0:
		name = in.names[0]
	case c.target.context != "":
		name = c.target.context
	case c.target.err != nil:
		return c.target.err
	case err != nil:
		return err
	case name == "":
		return errors.New("there is no current context: name a context; supervisorctl context lists them")
	}
	token := "NAME"
	if saved, err := store.Load(name); err == nil { // A damaged context can be removed too.
		token = console.Sanitize(saved.Login.TokenName)
	}
	if err := store.Remove(name); err != nil {
		return err
	}
	if c.target.context == name {
		c.target.err = errors.New("you have logged out: run login, context use or open")
	}
	c.printf("Removed the context %s. Its token stays valid until it expires, or an admin runs: "+
		"supervisorctl token revoke %s", name, token)
	return nil
}
