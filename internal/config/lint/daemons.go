package lint

// daemon describes a well-known program that can fork into the background. Its lists are separated by spaces.
type daemon struct {
	// forkArgs lists the arguments that make the program fork. If it is empty, the program forks by default.
	forkArgs string
	// foregroundArgs lists the arguments that keep the program in the foreground, or make it print something
	// and exit.
	foregroundArgs string
	hint           string

	// line is a regular expression for the line in the program's own configuration that overrides its default.
	// files lists where to look for that line, in addition to files named in the arguments. shipped is true if
	// most packages include the line, so that it is assumed to exist when no file is found.
	line, files string
	shipped     bool
}

// These entries are shared by several program names.
var (
	apache    = daemon{foregroundArgs: "FOREGROUND NO_DETACH -X -t -v -V -l -L -M -S", hint: "add -DFOREGROUND"}
	apachectl = daemon{
		forkArgs:       "start restart graceful",
		foregroundArgs: "FOREGROUND NO_DETACH",
		hint:           "write -DFOREGROUND in place of it",
	}
	cron    = daemon{foregroundArgs: "-f -n -x -d -V -T", hint: "add -f"}
	redis   = daemon{forkArgs: "--daemonize=yes", hint: "write --daemonize no", line: `^\s*daemonize\s+yes\b`}
	service = daemon{
		forkArgs: "start restart",
		hint:     "run the service's executable directly, with the option that keeps it in the foreground",
	}
	samba = daemon{
		foregroundArgs: "-F --foreground -i --interactive -b -V",
		hint:           "add --foreground --no-process-group",
	}
	compose = daemon{forkArgs: "-d --detach", hint: "leave it out"}
)

// daemons lists well-known programs that can fork into the background. Lookups ignore a version suffix in the
// name.
var daemons = map[string]daemon{
	"apache2": apache, "httpd": apache, "apachectl": apachectl, "apache2ctl": apachectl,
	"caddy":       {forkArgs: "start", hint: "write caddy run"},
	"catalina.sh": {forkArgs: "start", hint: "write catalina.sh run"},
	"celery":      {forkArgs: "-D --detach multi", hint: "write celery worker without it"},
	"cron":        cron,
	"crond":       cron,
	"dnsmasq": {
		foregroundArgs: "-k -d --keep-in-foreground --no-daemon --test -v --version -w --help",
		hint:           "add --keep-in-foreground",
	},
	"docker-compose":        compose,
	"elasticsearch":         {forkArgs: "-d --daemonize", hint: "leave it out"},
	"gunicorn":              {forkArgs: "-D --daemon", hint: "leave it out"},
	"haproxy":               {forkArgs: "-D", foregroundArgs: "-db", hint: "write -db in place of it"},
	"invoke-rc.d":           service,
	"kafka-server-start.sh": {forkArgs: "-daemon", hint: "leave it out"},
	"keepalived": {
		foregroundArgs: "-n --dont-fork -t --config-test -v --version -h",
		hint:           "add --dont-fork",
	},
	"lighttpd":  {foregroundArgs: "-D -t -tt -p -v -V -h", hint: "add -D"},
	"memcached": {forkArgs: "-d --daemon", hint: "leave it out"},
	"mongod":    {forkArgs: "--fork", hint: "leave it out"},
	"mosquitto": {forkArgs: "-d --daemon", hint: "leave it out"},
	"mysqld":    {forkArgs: "-D --daemonize", hint: "leave it out"},
	"nginx": {
		foregroundArgs: "-t -T -v -V -s -h -?",
		hint:           `add -g "daemon off;"`,
		line:           `^[^#]*\bdaemon\s+off\s*;`,
		files:          "/etc/nginx/nginx.conf /usr/local/nginx/conf/nginx.conf /etc/nginx/modules-enabled/*.conf",
	},
	"named":   {foregroundArgs: "-f -g -v -V -C", hint: "add -f"},
	"nmbd":    samba,
	"openvpn": {forkArgs: "--daemon", hint: "leave it out"},
	"pg_ctl":  {forkArgs: "start restart", hint: "run postgres directly"},
	"php-fpm": {
		foregroundArgs: "-F --nodaemonize -t --test -v --version -i -m -h --help",
		hint:           "add -F",
		line:           `^\s*daemonize\s*=\s*(no|false|off|0)\b`,
		shipped:        true,
		files: "/usr/local/etc/php-fpm.conf /usr/local/etc/php-fpm.d/*.conf /etc/php-fpm.conf " +
			"/etc/php*/php-fpm.conf /etc/php/*/fpm/php-fpm.conf",
	},
	"pgbouncer":       {forkArgs: "-d --daemon", hint: "leave it out"},
	"pm2":             {forkArgs: "start restart", foregroundArgs: "--no-daemon", hint: "write pm2-runtime start"},
	"postfix":         {forkArgs: "start", hint: "write postfix start-fg"},
	"proftpd":         {foregroundArgs: "-n --nodaemon -t --configtest -v -V -vv -l -h", hint: "add --nodaemon"},
	"rabbitmq-server": {forkArgs: "-detached", hint: "leave it out"},
	"redis-server":    redis,
	"rsync":           {forkArgs: "--daemon", foregroundArgs: "--no-detach", hint: "add --no-detach"},
	"rsyslogd":        {foregroundArgs: "-n -v -N", hint: "add -n"},
	"service":         service,
	"smbd":            samba,
	"squid":           {foregroundArgs: "-N --foreground -k -z -v -h --version --help", hint: "add --foreground"},
	"sshd":            {foregroundArgs: "-D -d -i -t -T -V -G", hint: "add -D"},
	"supervisord": {
		foregroundArgs: "-n --nodaemon -v --version -h --help",
		hint:           "add -n",
		line:           `^\s*nodaemon\s*=\s*(true|yes|on|1)\b`,
		files:          "/etc/supervisord.conf /etc/supervisor/supervisord.conf",
	},
	"systemctl": service,
	"transmission-daemon": {
		foregroundArgs: "-f --foreground -V --version -d --dump-settings -h --help",
		hint:           "add --foreground",
	},
	"unicorn":       {forkArgs: "-D --daemonize", hint: "leave it out"},
	"uwsgi":         {forkArgs: "-d --daemonize --daemonize2", hint: "write --logto in place of it"},
	"valkey-server": redis,
	"varnishd":      {foregroundArgs: "-F -d -C -V -x -I -?", hint: "add -F"},
	"vncserver":     {foregroundArgs: "-fg -kill -list -help", hint: "add -fg"},
	"zkServer.sh":   {forkArgs: "start restart", hint: "write zkServer.sh start-foreground"},
}
