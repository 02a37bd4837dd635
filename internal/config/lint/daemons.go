package lint

// daemon is a program that can leave for the background. Lists are separated by blanks.
type daemon struct {
	leaves string // the arguments with which it leaves; "" when it does so without any
	stays  string // the arguments with which it stays, and those with which it only tells something and ends
	cure   string

	// line is what in its own configuration decides against the arguments, as a regular expression; files are where that may be, beside the
	// files among the arguments. shipped says that most packages come with that line, so that nothing is certain without the files.
	line, files string
	shipped     bool
}

// What several names have in common.
var (
	apache    = daemon{stays: "FOREGROUND NO_DETACH -X -t -v -V -l -L -M -S", cure: "add -DFOREGROUND"}
	apachectl = daemon{
		leaves: "start restart graceful",
		stays:  "FOREGROUND NO_DETACH",
		cure:   "write -DFOREGROUND in place of it",
	}
	cron    = daemon{stays: "-f -n -x -d -V -T", cure: "add -f"}
	redis   = daemon{leaves: "--daemonize=yes", cure: "write --daemonize no", line: `^\s*daemonize\s+yes\b`}
	service = daemon{
		leaves: "start restart",
		cure:   "write the program of the service itself, with the option that keeps it in the foreground",
	}
	samba   = daemon{stays: "-F --foreground -i --interactive -b -V", cure: "add --foreground --no-process-group"}
	compose = daemon{leaves: "-d --detach", cure: "leave it out"}
)

// daemons are programs that can go into the background. Digits at the end of a name do not count.
var daemons = map[string]daemon{
	"apache2": apache, "httpd": apache, "apachectl": apachectl, "apache2ctl": apachectl,
	"caddy":       {leaves: "start", cure: "write caddy run"},
	"catalina.sh": {leaves: "start", cure: "write catalina.sh run"},
	"celery":      {leaves: "-D --detach multi", cure: "write celery worker without it"},
	"cron":        cron,
	"crond":       cron,
	"dnsmasq": {
		stays: "-k -d --keep-in-foreground --no-daemon --test -v --version -w --help",
		cure:  "add --keep-in-foreground",
	},
	"docker-compose":        compose,
	"elasticsearch":         {leaves: "-d --daemonize", cure: "leave it out"},
	"gunicorn":              {leaves: "-D --daemon", cure: "leave it out"},
	"haproxy":               {leaves: "-D", stays: "-db", cure: "write -db in place of it"},
	"invoke-rc.d":           service,
	"kafka-server-start.sh": {leaves: "-daemon", cure: "leave it out"},
	"keepalived":            {stays: "-n --dont-fork -t --config-test -v --version -h", cure: "add --dont-fork"},
	"lighttpd":              {stays: "-D -t -tt -p -v -V -h", cure: "add -D"},
	"memcached":             {leaves: "-d --daemon", cure: "leave it out"},
	"mongod":                {leaves: "--fork", cure: "leave it out"},
	"mosquitto":             {leaves: "-d --daemon", cure: "leave it out"},
	"mysqld":                {leaves: "-D --daemonize", cure: "leave it out"},
	"nginx": {
		stays: "-t -T -v -V -s -h -?",
		cure:  `add -g "daemon off;"`,
		line:  `^[^#]*\bdaemon\s+off\s*;`,
		files: "/etc/nginx/nginx.conf /usr/local/nginx/conf/nginx.conf /etc/nginx/modules-enabled/*.conf",
	},
	"named":   {stays: "-f -g -v -V -C", cure: "add -f"},
	"nmbd":    samba,
	"openvpn": {leaves: "--daemon", cure: "leave it out"},
	"pg_ctl":  {leaves: "start restart", cure: "write postgres itself"},
	"php-fpm": {
		stays:   "-F --nodaemonize -t --test -v --version -i -m -h --help",
		cure:    "add -F",
		line:    `^\s*daemonize\s*=\s*(no|false|off|0)\b`,
		shipped: true,
		files:   "/usr/local/etc/php-fpm.conf /usr/local/etc/php-fpm.d/*.conf /etc/php-fpm.conf /etc/php*/php-fpm.conf /etc/php/*/fpm/php-fpm.conf",
	},
	"pgbouncer":       {leaves: "-d --daemon", cure: "leave it out"},
	"pm2":             {leaves: "start restart", stays: "--no-daemon", cure: "write pm2-runtime start"},
	"postfix":         {leaves: "start", cure: "write postfix start-fg"},
	"proftpd":         {stays: "-n --nodaemon -t --configtest -v -V -vv -l -h", cure: "add --nodaemon"},
	"rabbitmq-server": {leaves: "-detached", cure: "leave it out"},
	"redis-server":    redis,
	"rsync":           {leaves: "--daemon", stays: "--no-detach", cure: "add --no-detach"},
	"rsyslogd":        {stays: "-n -v -N", cure: "add -n"},
	"service":         service,
	"smbd":            samba,
	"squid":           {stays: "-N --foreground -k -z -v -h --version --help", cure: "add --foreground"},
	"sshd":            {stays: "-D -d -i -t -T -V -G", cure: "add -D"},
	"supervisord": {
		stays: "-n --nodaemon -v --version -h --help",
		cure:  "add -n",
		line:  `^\s*nodaemon\s*=\s*(true|yes|on|1)\b`,
		files: "/etc/supervisord.conf /etc/supervisor/supervisord.conf",
	},
	"systemctl": service,
	"transmission-daemon": {
		stays: "-f --foreground -V --version -d --dump-settings -h --help",
		cure:  "add --foreground",
	},
	"unicorn":       {leaves: "-D --daemonize", cure: "leave it out"},
	"uwsgi":         {leaves: "-d --daemonize --daemonize2", cure: "write --logto in place of it"},
	"valkey-server": redis,
	"varnishd":      {stays: "-F -d -C -V -x -I -?", cure: "add -F"},
	"vncserver":     {stays: "-fg -kill -list -help", cure: "add -fg"},
	"zkServer.sh":   {leaves: "start restart", cure: "write zkServer.sh start-foreground"},
}
