package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

// User is a [user:name] section, which defines an account that can log in at every listener.
type User struct {
	Name string
	// Password is clear text, "{SHA}" followed by hexadecimal digits, or a bcrypt hash.
	Password secret.String
	// Role is one of the values in Roles.
	Role string
	// Programs holds patterns of the processes that the user can see. Nil means all processes.
	Programs []string
	// Nodes lists the nicknames of the nodes that accept the login. Nil means all nodes.
	Nodes []string
}

// AppliesTo reports whether the user can log in at the node with this nick.
func (u *User) AppliesTo(node string) bool { return u.Nodes == nil || slices.Contains(u.Nodes, node) }

// PortsWithoutLogin returns the TCP ports on which anyone can call methods as long as the node has neither users
// nor [proxy_login].
func (c *Config) PortsWithoutLogin() []InetServer {
	ports := slices.Clone(c.Inet)
	for _, r := range c.Rest {
		if r.Socket == "" && !r.Guarded && slices.Contains(r.APIs, "supvisors") {
			ports = append(ports, r.Server)
		}
	}
	return slices.DeleteFunc(ports, func(port InetServer) bool { return port.HasLogin() })
}

// HasLogin reports whether the port's own options make it require a login.
func (i InetServer) HasLogin() bool { return i.Username != "" || i.TokensOnly }

// HasTokensOnlyPort reports whether any port has tokens_only=true.
func (c *Config) HasTokensOnlyPort() bool {
	return slices.ContainsFunc(c.Inet, func(i InetServer) bool { return i.TokensOnly }) ||
		slices.ContainsFunc(c.Rest, func(r Rest) bool { return r.Server.TokensOnly })
}

// HasUsersAt reports whether the node with this nick has users, its own or those of a proxy. Every TCP port then
// requires a login.
func (c *Config) HasUsersAt(node string) bool {
	return c.ProxyLogin != nil || slices.ContainsFunc(c.Users, func(u User) bool { return u.AppliesTo(node) })
}

// Roles lists the roles of users and tokens, from least to most privileged.
var Roles = []string{"read", "operate", "admin"}

// TokenUser is the user name for logins with a token. No user can have this name.
const TokenUser = "token"

var accountName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9._@-]{1,64}$`) })

// CheckAccount returns an error if name is not a valid name for a user or a token.
func CheckAccount(name string) error {
	if !accountName().MatchString(name) {
		return fmt.Errorf("%q is not a valid name: use 1 to 64 letters, digits and . _ - @", name)
	}
	return nil
}

var (
	bcryptHash   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\$2[abxy]?\$`) })
	completeHash = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(\$2[abxy]?\$\d\d\$[./A-Za-z0-9]{53}|\{SHA\}[0-9A-Fa-f]{40})$`)
	})
)

// IsBcrypt reports whether a password has the prefix of a bcrypt hash.
func IsBcrypt(password string) bool { return bcryptHash().MatchString(password) }

const noPassword = "there is no password: add the line that supervisorctl passwd prints"

// parsePassword refuses a hash that is cut off or has another format, because no password could match it.
func parsePassword(s string) (secret.String, error) {
	switch {
	case s == "":
		return "", errors.New(noPassword)
	case (IsBcrypt(s) || strings.HasPrefix(s, "{SHA}")) && !completeHash().MatchString(s):
		return "", errors.New("the password hash is incomplete: " +
			"replace it with the line that supervisorctl passwd prints")
	}
	return secret.String(s), nil
}

// parseNonEmptyNames parses a list of names and rejects an empty list, which would otherwise mean "all".
func parseNonEmptyNames(s string) ([]string, error) {
	names, err := parseNames(s)
	if err == nil && names == nil {
		err = errors.New("the list is empty: add a name, or remove the option to allow all")
	}
	return names, err
}

func (u *User) options(*section) []option {
	return []option{
		newOption("password", "secret",
			"the user's password; supervisorctl passwd prints this line with a hashed password",
			&u.Password, parsePassword).required(),
		newOption("role", Roles[0],
			"the user's permissions: read (view only), operate (also start and stop programs) or admin (everything)",
			&u.Role, wordParser(Roles...)),
		newOption("programs", "web,site:*",
			"name patterns of the processes that the user can access",
			&u.Programs, parseNonEmptyNames).defaultingTo("all processes"),
		newOption("nodes", "one", "the nodes where the user can log in and act",
			&u.Nodes, parseNonEmptyNames).defaultingTo("all nodes"),
	}
}

func (l *loader) readUsers(c *Config) (all []User) {
	taken := map[string]bool{TokenUser: true}
	take := func(login Login) { taken[login.Username], taken[login.ReadOnlyUsername] = true, true }
	for _, s := range c.Inet {
		take(s.Login)
	}
	for _, s := range c.Unix {
		take(s.Login)
	}
	for _, r := range c.Rest {
		take(r.Server.Login)
	}
	for _, section := range l.sectionsWithPrefix("user:") {
		s := l.section(section)
		u := User{Name: sectionName(section)}
		s.read(u.options(s))
		if err := CheckAccount(u.Name); err != nil {
			s.failWith(s.pos(), "", err)
		} else if taken[u.Name] {
			s.fail("the name " + u.Name + " is taken")
		}
		if _, given := s.lookup("password"); !given {
			s.fail(noPassword)
		}
		if u.Role == "admin" && u.Programs != nil {
			s.failAt(s.optionPos("programs"), "programs", "an admin always has access to all programs: "+
				"remove this option, or choose another role")
		}
		// An unknown option is an error here, because a typo must not grant more access than intended.
		for _, key := range l.doc.Keys(section) {
			if !IsOption(section, key) {
				s.failWith(s.optionPos(key), key, ini.Errorf(ini.KindUnknownOption, "unknown option"))
			}
		}
		taken[u.Name] = true
		all = append(all, u)
	}
	return all
}
