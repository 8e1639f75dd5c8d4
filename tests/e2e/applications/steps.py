"""What the scripts are written with. They run inside `enter`, where MySQL's port and socket are the relay's.

A check that fails lets the script continue. A command that fails ends it.
"""
import contextlib
import html
import json
import re
import socket
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

PASSWORD = "Secret-Phrase-42"
COMMAND_S, WAIT_S = 1800, 180


def note(text):
    for line in text.splitlines():
        print("note", line)


def check(name, got, wanted):
    print(f"pass {name}" if got == wanted else f"fail {name}: got {got!r:.900}, wanted {wanted!r:.900}",
          flush=True)


def shows(name, text, *patterns, without="(?!)"):
    """Checks that the text matches all the regular expressions."""
    wrong = [f"no {pattern}" for pattern in patterns if not re.search(pattern, text, re.S)]
    wrong += [match[0] for match in re.finditer(f"(?:{without}).{{0,200}}", text)]
    check(name, wrong, [])
    if wrong:
        note(" ".join(re.sub(r"(?s)<script.*?</script>|<[^>]*>", " ", text).split())[-700:])


def sh(command, text="", codes=(0,)):
    """Returns the output and the errors of a shell command."""
    done = subprocess.run(["bash", "-eo", "pipefail", "-c", command], input=text, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, errors="replace", timeout=COMMAND_S)
    assert done.returncode in codes, \
        f"exit code {done.returncode}: {done.stdout:.900}\n{done.stdout[900:][-900:]}"
    return done.stdout.strip()


def sql(text, database=""):
    return sh(f"mariadb -N {database}", text)


def load(files, database):
    return sh(f"zcat -f {files} | mariadb {database}")


def create_database(name, options=""):
    """With an account of the same name."""
    sql(f"""CREATE DATABASE {name} {options}; CREATE USER {name}@localhost IDENTIFIED BY '{PASSWORD}';
        GRANT ALL PRIVILEGES ON {name}.* TO {name}@localhost""")


def read(path):
    return Path(path).read_text(errors="replace") if Path(path).exists() else ""


def write(path, text):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(re.sub(r"(?m)^    ", "", text) + "\n")


def wait_for(condition):
    end = time.monotonic() + WAIT_S
    while not (result := condition()):
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.3)
    return result


@contextlib.contextmanager
def daemon(command, ready):
    """`ready` is its TCP port, or a text that it prints. Yields the name of the file with its output."""
    def is_ready():
        assert process.poll() is None, f"{command} exits with {process.returncode}"
        if isinstance(ready, str):
            return ready in read(log)
        with socket.socket() as probe:
            return not probe.connect_ex(("127.0.0.1", ready))

    log = Path(command.split()[0]).name + ".log"
    with open(log, "w") as output:
        process = subprocess.Popen(f"exec {command}", shell=True, stdin=subprocess.DEVNULL, stdout=output,
                                   stderr=output, start_new_session=True)
    wait_for(is_ready)
    yield log
    process.terminate()
    process.wait(WAIT_S)


class Browser:
    def __init__(self, port=80, headers=()):
        self.url, self.headers = f"http://localhost:{port}/".replace(":80/", "/"), dict(headers)
        self.opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor())

    def open(self, path, data=None, method=None, headers=()):
        """Returns the page, also that of an error, and sets `status`. A dict is sent as a form."""
        data = urllib.parse.urlencode(data, doseq=True).encode() if isinstance(data, dict) else data
        request = urllib.request.Request(self.url + path, data, self.headers | dict(headers), method=method)
        try:
            response = self.opener.open(request, timeout=COMMAND_S)
        except urllib.error.HTTPError as error:
            response = error
        self.status = response.status
        return response.read().decode(errors="replace")

    def submit(self, path, fields):
        """Sends the fields together with the hidden ones of the page."""
        inputs = [{name: html.unescape(value) for name, _,
                   value in re.findall(r"""(\w+)=(["'])(.*?)\2""", tag)}
                  for tag in re.findall(r"<input[^>]*>", self.open(path))]
        return self.open(path, {one["name"]: one.get("value", "") for one in inputs
                                if one.get("type") == "hidden" and "name" in one} | fields)

    def json(self, path, data=None, method=None):
        page = self.open(path, None if data is None else json.dumps(data).encode(), method,
                         {} if data is None else {"Content-Type": "application/json"})
        assert self.status < 400 and page[:1] in "[{", f"{path} gives {self.status}: {page:.1000}"
        return json.loads(page or "null")


@contextlib.contextmanager
def php_site(directory):
    """Yields a Browser. PHP's errors go to errors.log."""
    with daemon("php -dsendmail_path=/bin/true -dopcache.enable_cli=1 -dmax_execution_time=0 -dlog_errors=1 "
                f"-derror_log=$PWD/errors.log -q -S 127.0.0.1:80 -t {directory}", 80):
        yield Browser()
