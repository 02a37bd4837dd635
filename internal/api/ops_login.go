package api

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/rpc"
)

// maxLoginEntries limits the nodes, and the revoked keys, in a login string, so that it fits in the input line of a
// terminal. A client learns the others with its first call.
const maxLoginEntries = 16

// loginMethods returns the methods for clients on other machines.
func (o *operations) loginMethods() []rpc.Method {
	insecure := rpc.Param{Name: "insecure", Kind: rpc.Boolean, Doc: "let the token cross a network without TLS"}
	return []rpc.Method{
		{
			Name:   "ops.login_create",
			Doc:    "Create a token, and return it in a string for supervisorctl login. The string is not stored.",
			Access: rpc.Admin,
			Params: newTokenParams(insecure),
			Result: rpc.Result{Kind: rpc.String, Doc: "the login string", Type: ""},
			Fn:     o.createLogin,
		},
		{
			Name:   "ops.directory",
			Doc:    "Return the addresses of the nodes, and the keys of revoked nodes.",
			Access: rpc.Read,
			Result: rpc.Result{Kind: rpc.Struct, Doc: "nodes (this node first) and revoked", Type: login.Directory{}},
			Fn:     func(context.Context, rpc.Args) (any, error) { return o.nodeDirectory(), nil },
		},
	}
}

func (o *operations) createLogin(ctx context.Context, a rpc.Args) (any, error) {
	insecure, _ := a.Struct(1).Get("insecure")
	l, err := o.prepareLogin(insecure == true)
	if err != nil {
		return nil, rpc.NewFault(rpc.Failed, "no token was created: "+err.Error())
	}
	token, err := o.createToken(ctx, a)
	if err != nil {
		return nil, err
	}
	l.TokenName = a.String(0)
	l.Token = param.Text(token)
	return l.Encode(), nil
}

// prepareLogin returns a login that lacks only its token.
func (o *operations) prepareLogin(insecure bool) (login.Login, error) {
	if len(o.running.Inet) == 0 {
		return login.Login{}, errors.New("this daemon has no TCP port. Run supvisors cluster init, which opens one with TLS")
	}
	directory := o.nodeDirectory()
	l := login.Login{Nodes: directory.Nodes[:min(len(directory.Nodes), maxLoginEntries)]}
	authority, _ := o.members.Certificates()
	switch server := o.running.Inet[0]; {
	case authority != "":
		l.Trust.Authority = authority
		l.Trust.Revoked = directory.Revoked[:min(len(directory.Revoked), maxLoginEntries)]
	case server.CertFile != "":
		pair, err := tls.LoadX509KeyPair(server.CertFile, server.KeyFile)
		if err != nil {
			return l, fmt.Errorf("cannot read certfile or keyfile of [%s]: %w", server.Section, err)
		}
		l.Trust.Certificate = login.Fingerprint(pair.Certificate[0])
	default:
		l.Trust = login.Trust{PlainHTTP: true, Insecure: insecure}
	}
	for _, node := range l.Nodes {
		if !l.Trust.Allows(node.Address) {
			return l, fmt.Errorf("%s has no TLS, so the token would cross the network in clear text. "+
				"Run supvisors cluster init, or add --insecure", node.Address)
		}
	}
	return l, nil
}

func (o *operations) nodeDirectory() login.Directory {
	_, known := o.members.Certificates()
	addresses := map[string]string{}
	for _, member := range known.Nodes {
		addresses[member.Identifier] = member.Address
	}
	directory := login.Directory{
		Nodes:     []login.Node{{Name: o.history.Node(), Address: o.portAddress()}},
		Revoked:   slices.Sorted(maps.Keys(known.Revoked)),
		Authority: o.members.SoleAuthority(),
	}
	directory.Holders = certs.Nicks(known.Holders())
	directory.RevokedHolders = certs.Nicks(known.RevokedHolders())
	directory.HasDomainKeys = o.domains.certificates != nil && o.domains.certificates.HasKeys()
	view, revoked := o.nodes.View(), known.RevokedByIdentifier()
	for _, i := range view.Instances {
		node := login.Node{Name: cmp.Or(i.Nick, i.Identifier), Address: cmp.Or(addresses[i.Identifier], i.Identifier)}
		switch _, isRevoked := revoked[i.Identifier]; {
		case i.Identifier == view.Self.Identifier:
			directory.Nodes[0] = node
		case !isRevoked && i.Availability != cluster.Gone:
			directory.Nodes = append(directory.Nodes, node)
		}
	}
	// A node that has just started knows the members before it has met them.
	for _, key := range slices.Sorted(maps.Keys(known.Nodes)) {
		if member := known.Nodes[key]; !member.Removed && view.Instance(member.Identifier) == nil {
			directory.Nodes = append(directory.Nodes, login.Node{Name: member.Nick, Address: member.Address})
		}
	}
	return directory
}

// portAddress returns the address of the daemon's first TCP port, or "" if it has none.
func (o *operations) portAddress() string {
	if len(o.running.Inet) == 0 {
		return ""
	}
	server := o.running.Inet[0]
	host := server.Host
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host, _ = os.Hostname() // The call does not fail on Linux.
	}
	return net.JoinHostPort(host, strconv.Itoa(server.Port))
}
