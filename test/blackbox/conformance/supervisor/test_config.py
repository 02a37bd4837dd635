"""Config file dialect and command line flags of the daemon."""

import os
import platform
import stat

from harness import Case, cases, pid_alive, run_daemon, wait_until

P = "[program:p]\ncommand=/bin/sleep 1000\nstartsecs=0\n"


class BadConfig(Case):
    """A bad config: exit code 2, "Error: ..." and the usage hint on stderr, nothing
    started.  Where the peer's text comes from Python itself only a part is asserted."""

    def bad(self, config, message, supervisord="", full=False, files=None):
        d = self.daemon(config, start=False, supervisord=supervisord, full=full, files=files)
        r = run_daemon(d)
        self.assertEqual(r.rc, 2, r)
        self.assertTrue(r.err.startswith("Error: "), r)
        self.assertRegex(r.err, r"\nFor help, use \S.* -h\n$")
        self.assertIn(d.subst(message), r.err)
        self.assertFalse(os.path.exists(d.pidfile))
        return d, r

    @cases(
        boolean=("autostart=maybe", "not a valid boolean value: 'maybe'"),
        autorestart=("autorestart=maybe", "invalid 'autorestart' value 'maybe'"),
        integer=("startsecs=abc", "'abc'"),
        signal=("stopsignal=FOO", "value 'FOO' is not a valid signal name"),
        exit_code_range=("exitcodes=300", "not a valid list of exit codes: '300'"),
        user=("user=nosuchuser", "Invalid user name nosuchuser"),
        umask=("umask=9", "9 can not be converted to an octal type"),
        process_num=("numprocs=2", "%(process_num) must be present within process_name when numprocs > 1"),
        groups=("stopasgroup=true\nkillasgroup=false", "Cannot set stopasgroup=true and killasgroup=false"),
        log_directory=(
            "stdout_logfile=/no/such/dir/x.log",
            "The directory named as part of the path /no/such/dir/x.log does not exist",
        ),
        byte_size=("stdout_logfile_maxbytes=10XB", "'10xb'"),
        environment=("environment=A", "Unexpected end of key/value pairs in value 'A'"),
    )
    def test_program_option(self, lines, message):
        d, r = self.bad(P + lines + "\n", message)
        self.assertIn("in section 'program:p' (file: '%s')" % d.conf, r.err)

    def test_program_without_command(self):
        self.bad("[program:p]\nautostart=false\n", "program section program:p does not specify a command")

    @cases(space=("a b", " "), colon=("a:b", ":"), slash=("a/b", "/"))
    def test_program_name(self, name, char):
        self.bad(
            "[program:%s]\ncommand=/bin/cat\n" % name, "Invalid name: '%s' because of character: '%s'" % (name, char)
        )

    def test_unknown_expansion(self):
        self.bad(
            "[program:p]\ncommand=/bin/echo %(nope)s\n",
            "Format string '/bin/echo %(nope)s' for 'program:p.command' contains names "
            "('nope') which cannot be expanded. Available names: ",
        )

    def test_lone_percent(self):
        self.bad(
            "[program:p]\ncommand=/bin/echo 100%\n",
            "Format string '/bin/echo 100%' for 'program:p.command' is badly formatted",
        )

    def test_unknown_environment_expansion(self):
        self.bad(P + "directory=%(ENV_NO_SUCH_VARIABLE)s\n", "('ENV_NO_SUCH_VARIABLE')")

    def test_no_supervisord_section(self):
        self.bad(P, ".ini file does not include supervisord section", full=True)

    def test_line_that_is_not_ini(self):
        self.bad("[supervisord]\nthis is not ini\n", "contains parsing errors", full=True)

    def test_text_before_the_first_section(self):
        self.bad("a=b\n", "File contains no section headers", full=True)

    def test_group_of_unknown_program(self):
        self.bad("[group:g]\nprograms=nope\n", "[group:g] names unknown program or fcgi-program nope")

    @cases(
        word=("port=abc", "not a valid port number: 'abc'"),
        range=("port=127.0.0.1:99999", "99999 is above upper bound (65535)"),
        missing=("username=a\npassword=b", "section [inet_http_server] has no port value"),
        half_auth=(
            "port=127.0.0.1:@PORT@\nusername=x",
            "Section [inet_http_server] contains incomplete authentication: If a "
            "username or a password is specified, both the username and password "
            "must be specified",
        ),
    )
    def test_inet_server(self, lines, message):
        self.bad("[inet_http_server]\n%s\n" % lines, message)

    @cases(
        no_file=("chmod=0700", "section [unix_http_server] has no file value"),
        chmod=("file=@SOCK@\nchmod=xyz", "Invalid chmod value xyz"),
        chown=("file=@SOCK@\nchown=nosuch:user", "Invalid sockchown value nosuch:user"),
    )
    def test_unix_server(self, lines, message):
        self.bad("[supervisord]\n[unix_http_server]\n%s\n" % lines, message, full=True)

    def test_include_without_files(self):
        self.bad("[include]\nfoo=bar\n", ".ini file has [include] section, but no files setting")

    @cases(
        no_events=("", '[eventlistener:e] section requires an "events" line'),
        unknown_event=("events=NOT_AN_EVENT", "Unknown event type NOT_AN_EVENT in [eventlistener:e] events"),
        redirect=(
            "events=TICK_5\nredirect_stderr=true",
            "[eventlistener:e] section sets redirect_stderr=true but this is not "
            "allowed because it will interfere with the eventlistener protocol",
        ),
    )
    def test_event_listener(self, lines, message):
        self.bad("[eventlistener:e]\ncommand=/bin/cat\n%s\n" % lines, message)

    @cases(
        no_socket=("", '[fcgi-program:f] section requires a "socket" line'),
        mode_of_tcp=(
            "socket=tcp://localhost:@PORT@\nsocket_mode=0700",
            "should only be used with a Unix domain socket",
        ),
        bad_mode=("socket=unix://@DIR@/f\nsocket_mode=zz", "Invalid socket_mode value zz"),
    )
    def test_fcgi_program(self, lines, message):
        self.bad("[fcgi-program:f]\ncommand=/bin/cat\n%s\n" % lines, message)

    @cases(
        loglevel=("loglevel=foo", "bad logging level name 'foo'"),
        logfile=("logfile=/no/such/x.log", "The directory named as part of the path /no/such/x.log does not exist"),
        pidfile=("pidfile=/no/such/x.pid", "The directory named as part of the path /no/such/x.pid does not exist"),
        childlogdir=("childlogdir=/no/such", "/no/such is not an existing directory"),
        user=("user=nosuchuser", "Invalid user name nosuchuser"),
        nodaemon=("nodaemon=perhaps", "not a valid boolean value: 'perhaps'"),
    )
    def test_supervisord_section(self, line, message):
        self.bad(P, message, supervisord=line)

    def test_missing_file(self):
        d = self.daemon(start=False)
        d.conf = d.path("absent.conf")
        r = run_daemon(d)
        self.assertEqual(r.rc, 2)
        self.assertTrue(r.err.startswith("Error: could not find config file " + d.conf), r)


class Dialect(Case):
    def config_row(self, config, name="p", **kw):
        d = self.daemon(config, **kw)
        return d, [r for r in d.rpc.getAllConfigInfo() if r["name"] == name][0]

    def test_inline_comment(self):
        d, row = self.config_row(
            "[program:p] ; the program\ncommand=/bin/sleep 99 ; comment\n; a whole line\n# another\npriority=5 ;x\n"
        )
        self.assertEqual((row["command"], row["process_prio"]), ("/bin/sleep 99", 5))

    def test_semicolon_without_space_is_not_a_comment(self):
        d, row = self.config_row("[program:p]\ncommand=/bin/echo a;b\nautostart=false\n")
        self.assertEqual(row["command"], "/bin/echo a;b")

    def test_multi_line_value(self):
        d, row = self.config_row("[program:p]\ncommand=/bin/sleep\n  1000\nstartsecs=0\n")
        self.assertEqual(row["command"].split(), ["/bin/sleep", "1000"])
        d.wait_state("p", "RUNNING")

    def test_colon_separator_and_spaces(self):
        d, row = self.config_row("[program:p]\ncommand : /bin/sleep 1\nPRIORITY  =  7\nautostart = false\n")
        self.assertEqual((row["command"], row["process_prio"]), ("/bin/sleep 1", 7))

    def test_unknown_sections_and_options_are_ignored(self):
        self.config_row(P + "no_such_option=1\n[nothing:x]\na=b\n[supervisorweird]\nc=d\n")

    def test_repeated_section_is_merged(self):
        d, row = self.config_row(
            "[program:p]\ncommand=/bin/sleep 1\npriority=1\nautostart=false\n[program:p]\ncommand=/bin/sleep 2\n"
        )
        self.assertEqual((row["command"], row["process_prio"]), ("/bin/sleep 2", 1))

    @cases(kb=("1KB", 1024), mb=("2mb", 2097152), gb=("1GB", 1073741824), plain=("77", 77), zero=("0", 0))
    def test_byte_sizes(self, text, value):
        d, row = self.config_row(P + "stdout_logfile=@DIR@/o\nstdout_logfile_maxbytes=%s\n" % text)
        self.assertEqual(row["stdout_logfile_maxbytes"], value)

    @cases(none=("NONE", "none"), off=("off", "none"), path=("@DIR@/x", "@DIR@/x"))
    def test_logfile_values(self, text, value):
        d, row = self.config_row(P + "stdout_logfile=%s\n" % text)
        self.assertEqual(row["stdout_logfile"], d.subst(value))

    def test_logfile_auto(self):
        d, row = self.config_row(P + "stdout_logfile=AUTO\n")
        self.assertEqual(os.path.dirname(row["stdout_logfile"]), d.childlogdir)
        self.assertRegex(os.path.basename(row["stdout_logfile"]), r"^p-stdout---supervisor-\w+\.log$")
        self.assertRegex(os.path.basename(row["stderr_logfile"]), r"^p-stderr---supervisor-\w+\.log$")

    @cases(
        yes=("yes", True),
        on=("ON", True),
        one=("1", True),
        no=("no", False),
        off=("off", False),
        zero=("0", False),
        mixed=("TrUe", True),
    )
    def test_booleans(self, text, value):
        d, row = self.config_row("[program:p]\ncommand=/bin/sleep 9\nautostart=%s\n" % text)
        self.assertIs(row["autostart"], value)

    @cases(name=("HUP", 1), prefix=("SIGINT", 2), lower=("quit", 3), number=("9", 9))
    def test_stopsignal(self, text, value):
        d, row = self.config_row(P + "stopsignal=%s\n" % text)
        self.assertEqual(row["stopsignal"], value)

    def test_all_program_options(self):
        d, row = self.config_row(
            "[program:p]\ncommand=/bin/sleep 9\nautostart=no\npriority=12\nstartsecs=4\n"
            "startretries=9\nexitcodes=0,2,3\nstopwaitsecs=44\nstopasgroup=true\n"
            "redirect_stderr=true\nstdout_logfile_backups=3\nstdout_capture_maxbytes=1MB\n"
            "stdout_events_enabled=true\nstderr_events_enabled=true\ndirectory=/tmp\n"
            "serverurl=http://x:1\nstderr_capture_maxbytes=5\nstderr_logfile_backups=0\n"
        )
        want = dict(
            autostart=False,
            process_prio=12,
            group_prio=12,
            startsecs=4,
            startretries=9,
            exitcodes=[0, 2, 3],
            stopwaitsecs=44,
            killasgroup=True,
            redirect_stderr=True,
            stdout_logfile_backups=3,
            stdout_capture_maxbytes=1048576,
            stdout_events_enabled=True,
            stderr_events_enabled=True,
            directory="/tmp",
            serverurl="http://x:1",
            stderr_logfile="none",
            stderr_capture_maxbytes=5,
        )
        self.assertEqual({k: row[k] for k in want}, want)

    def env_of(self, value, **kw):
        d = self.daemon(
            "[program:p]\ncommand=@PY@ @HELPERS@/probe.py @DIR@/pr\nstartsecs=0\nenvironment=%s\n" % value, **kw
        )
        return d, d.probe("pr")["env"]

    def test_environment_quotes(self):
        d, e = self.env_of('A="x y",B=\'it, has a comma\',C=plain,D="a=b",E=/usr/bin:/x.y-z')
        self.assertEqual([e[k] for k in "ABCDE"], ["x y", "it, has a comma", "plain", "a=b", "/usr/bin:/x.y-z"])

    def test_environment_multi_line(self):
        d, e = self.env_of('A="1",\n    B="2"')
        self.assertEqual((e["A"], e["B"]), ("1", "2"))

    def test_environment_percent(self):
        d, e = self.env_of('A="100%%"')
        self.assertEqual(e["A"], "100%")

    def test_environment_expansions(self):
        d, e = self.env_of('A="%(ENV_OUTER)s-%(program_name)s",B="%(here)s"', env={"OUTER": "out"})
        self.assertEqual((e["A"], e["B"]), ("out-p", d.dir))

    def test_expansions_in_command(self):
        d, row = self.config_row(
            "[program:p]\ncommand=/bin/echo %(program_name)s %(group_name)s %(process_num)d "
            "%(numprocs)d %(here)s %(host_node_name)s %(ENV_ZED)s\nautostart=false\n",
            env={"ZED": "zed"},
        )
        self.assertEqual(row["command"], "/bin/echo p p 0 1 %s %s zed" % (d.dir, platform.node()))

    def test_expansion_in_log_file_name(self):
        d, row = self.config_row(
            "[program:p]\ncommand=/bin/sleep 9\nstdout_logfile="
            "%(here)s/%(program_name)s-%(group_name)s.log\nautostart=false\n"
        )
        self.assertEqual(row["stdout_logfile"], d.path("p-p.log"))

    def test_supervisord_environment_gives_expansions(self):
        d, row = self.config_row(
            "[program:p]\ncommand=/bin/echo %(ENV_MINE)s\nautostart=false\n", supervisord='environment=MINE="abc"'
        )
        self.assertEqual(row["command"], "/bin/echo abc")

    def test_include_glob(self):
        d = self.daemon(
            "[include]\nfiles=extra/*.conf other.ini\n",
            files={
                "extra/a.conf": "[program:a]\ncommand=/bin/sleep 9\n",
                "extra/b.conf": "[program:b]\ncommand=/bin/sleep 9\n",
                "extra/c.txt": "[program:c]\ncommand=/bin/sleep 9\n",
                "other.ini": "[program:o]\ncommand=/bin/sleep 9\n",
            },
        )
        self.assertEqual([i["name"] for i in d.rpc.getAllProcessInfo()], ["a", "b", "o"])
        self.assertIn('Included extra file "%s" during parsing' % d.path("extra/a.conf"), d.read("supervisord.log"))

    def test_include_without_a_match(self):
        d = self.daemon("[include]\nfiles=%(here)s/none/*.conf\n" + P)
        self.assertIn('No file matches via include "%s/none/*.conf"' % d.dir, d.read("supervisord.log"))

    def test_here_of_an_included_file_is_its_directory(self):
        d, row = self.config_row(
            "[include]\nfiles=sub/x.conf\n",
            files={"sub/x.conf": "[program:p]\nautostart=false\ncommand=/bin/echo %(here)s\n"},
        )
        self.assertEqual(row["command"], "/bin/echo " + d.path("sub"))

    def test_priority_order_of_groups_in_config_info(self):
        d, row = self.config_row("[group:g]\nprograms=p\npriority=3\n" + P + "priority=8\n")
        self.assertEqual((row["group"], row["group_prio"], row["process_prio"]), ("g", 3, 8))

    def test_fcgi_program_socket(self):
        d = self.daemon(
            "[fcgi-program:f]\ncommand=@PY@ @HELPERS@/probe.py @DIR@/pr\n"
            "socket=unix://@DIR@/f.sock\nsocket_mode=0750\nstartsecs=0\n"
        )
        fds = dict(map(tuple, d.probe("pr")["fds"]))
        self.assertTrue(fds[0].startswith("socket:"), fds)
        st = os.stat(d.path("f.sock"))
        self.assertTrue(stat.S_ISSOCK(st.st_mode))
        self.assertEqual(stat.S_IMODE(st.st_mode), 0o750)


class Flags(Case):
    @cases(short=("-h",), long=("--help",))
    def test_help(self, flag):
        r = run_daemon(self.daemon(start=False), [flag], conf=False)
        self.assertEqual(r.rc, 0)
        for word in (
            "--configuration",
            "--nodaemon",
            "--logfile",
            "--pidfile",
            "--identifier",
            "--childlogdir",
            "--nocleanup",
            "--minfds",
            "--strip_ansi",
        ):
            self.assertIn(word, r.out)

    @cases(short=("-v",), long=("--version",))
    def test_version(self, flag):
        r = run_daemon(self.daemon(start=False), [flag], conf=False)
        self.assertEqual(r.rc, 0)
        self.assertRegex(r.out, r"^\d+\.\d+.*\n$")

    @cases(
        unknown=(["-Z"], "option -Z not recognized"),
        unknown_long=(["--bogus"], "option --bogus not recognized"),
        positional=(["extra"], "positional arguments are not supported: ['extra']"),
        no_argument=(["-i"], "option -i requires argument"),
        bad_level=(["-e", "foo"], "invalid value for -e 'foo': bad logging level name 'foo'"),
        bad_umask=(["-m", "9"], "invalid value for -m '9': 9 can not be converted to an octal type"),
        bad_dir=(["-d", "/nope"], "invalid value for -d '/nope': /nope is not an existing directory"),
        bad_user=(["-u", "nosuchuser"], "Invalid user name nosuchuser"),
    )
    def test_bad_flag(self, args, message):
        r = run_daemon(self.daemon(P, start=False), args)
        self.assertEqual(r.rc, 2)
        self.assertTrue(r.err.startswith("Error: " + message), r)

    def test_logfile_pidfile_identifier(self):
        d = self.daemon(P, args=["-l", "other.log", "-j", "other.pid", "-i", "ident"])
        self.assertEqual(d.rpc.getIdentification(), "ident")
        self.assertEqual(d.read("other.pid"), "%d\n" % d.pid)
        self.assertIn("started with pid", d.read("other.log"))
        self.assertFalse(os.path.exists(d.log))

    def test_loglevel_flag(self):
        d = self.daemon(P, args=["-e", "error"])
        d.wait_state("p", "RUNNING")
        self.assertNotIn("INFO", d.read("supervisord.log"))

    def test_childlogdir_flag(self):
        d = self.daemon(P, start=False)
        os.mkdir(d.path("logs2"))
        d.args = ["-q", d.path("logs2")]
        d.start()
        self.assertEqual(os.path.dirname(d.info("p")["stdout_logfile"]), d.path("logs2"))

    def test_foreground_writes_the_log_to_stdout(self):
        d = self.daemon(P)
        d.wait_file("daemon.out", "started with pid %d" % d.pid)

    def test_silent(self):
        d = self.daemon(P, args=["-s"])
        d.wait_log("spawned")
        self.assertEqual(d.read("daemon.out"), "")

    def test_nodaemon_in_config(self):
        d = self.daemon(P, supervisord="nodaemon=true", start=False)
        d.nodaemon = False
        d.start()
        self.assertTrue(d.alive())
        self.assertEqual(d.rpc.getPID(), d.pid)

    def test_daemonize(self):
        d = self.daemon(P, nodaemon=False)
        self.assertEqual(d.popen.wait(10), 0)
        pid = d.rpc.getPID()
        self.assertNotEqual(pid, d.popen.pid)
        self.assertEqual(d.read("supervisord.pid"), "%d\n" % pid)
        self.assertEqual(os.getsid(pid), pid)
        d.rpc.shutdown()
        wait_until(lambda: not pid_alive(pid), 10, what="the daemon to end")
        self.assertFalse(os.path.exists(d.pidfile))

    def test_search_in_current_directory(self):
        d = self.daemon(P, start=False)
        d.nodaemon = False
        import subprocess

        from harness import SUPERVISORD

        d.out, d.err = open(d.path("daemon.out"), "ab"), open(d.path("daemon.err"), "ab")
        d.popen = subprocess.Popen(
            SUPERVISORD + ["-n"],
            cwd=d.dir,
            env=d.environ(),
            stdin=subprocess.DEVNULL,
            stdout=d.out,
            stderr=d.err,
            start_new_session=True,
        )
        d.wait_ready()
        self.assertEqual(d.rpc.getPID(), d.popen.pid)
