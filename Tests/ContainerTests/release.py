"""Stands in for cert-manager and the kubelet: it fills a release's Secrets, and runs its containers as processes."""

import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
from contextlib import ExitStack, suppress
from pathlib import Path

from chart import CHART, cluster_file, find, output, render, template, type_commands

USAGES = {"server auth": "serverAuth", "client auth": "clientAuth"}


def openssl(*arguments):
    subprocess.run(["openssl", *arguments], check=True, capture_output=True)


class Release(ExitStack):
    """Has the Secrets that the chart's notes tell its user to create."""

    def __init__(self, values, name="jobboard", namespace="jobboard"):
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.names, self.values = (name, namespace), values
        # The folder with each image's program, unless that is the one under test.
        self.images = {}
        self.objects = render(values, *self.names)
        notes = output(values, "install", name, CHART, "--namespace", namespace, "--dry-run=client").split("\nNOTES:\n")[1]
        type_commands("\n".join(re.findall(r"^    (.*)", notes, re.M)), self.folder, self.objects)
        (self.folder / "secret").rename(self.folder / f"secret-{re.search(r'for the Secret (.*?)[.] ', notes)[1]}")
        for token in list(self.folder.glob("*/token")):
            token.parent.rename(self.folder / f"secret-{token.parent.name}")
        self.issue()

    @property
    def cluster(self):
        return json.loads(cluster_file(self.objects))

    def upgrade(self, **values):
        self.values = {**self.values, **values}
        self.objects = render(self.values, *self.names)
        self.issue()

    def issue(self):
        """Gives each Certificate's Secret the keys and extensions that cert-manager's issuers selfSigned and ca would."""
        specs = [each["spec"] for each in self.objects if each["kind"] == "Certificate"]
        for spec in sorted(specs, key=lambda spec: not spec.get("isCA")):
            secret = self.folder / f"secret-{spec['secretName']}"
            if secret.exists() and spec["privateKey"]["rotationPolicy"] == "Never":
                continue
            secret.mkdir(exist_ok=True)
            issuer = find(self.objects, "Issuer", spec["issuerRef"]["name"])["spec"]
            signer = self.folder / f"secret-{issuer['ca']['secretName']}" if "ca" in issuer else secret
            if spec.get("isCA"):
                extensions = ["basicConstraints=critical,CA:TRUE", "subjectKeyIdentifier=hash",
                              "keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign"]
            else:
                names = [f"DNS:{name}" for name in spec["dnsNames"]] + [f"URI:{uri}" for uri in spec["uris"]]
                extensions = ["basicConstraints=critical,CA:FALSE", "keyUsage=critical,digitalSignature",
                              "extendedKeyUsage=" + ",".join(USAGES[usage] for usage in spec["usages"] if usage in USAGES),
                              "subjectAltName=" + ",".join(names)]
            openssl("req", "-config", "/dev/null", "-x509", "-newkey", "ec", "-noenc", "-subj", f"/CN={spec['commonName']}",
                    "-pkeyopt", f"ec_paramgen_curve:P-{spec['privateKey']['size']}",
                    "-keyout", secret / "tls.key", "-out", secret / "tls.crt", *(f"-addext={each}" for each in extensions),
                    *(["-CA", signer / "tls.crt", "-CAkey", signer / "tls.key"] if signer != secret else []))
            shutil.copy(signer / "tls.crt", secret / "ca.crt")

    def files(self, volume):
        if "configMap" in volume:
            return find(self.objects, "ConfigMap", volume["configMap"]["name"])["data"]
        if "secret" in volume:
            return {file.name: file.read_text() for file in (self.folder / f"secret-{volume['secret']['secretName']}").iterdir()}
        sources = [source["secret"] for source in volume.get("projected", {}).get("sources", [])]
        return {item["path"]: (self.folder / f"secret-{source['name']}" / item["key"]).read_text()
                for source in sources for item in source["items"]}

    def relocate(self, text, pod):
        """Moves the paths of a container into its folder. Its first process is not this machine's."""
        text = text.replace(">>/proc/1/fd/2", ">&2")
        return re.sub(r"(?<![\w/])(/etc/jobboard|/var/lib/jobboard|/backups)", rf"{self.folder / pod}\1", text)

    def mount(self, kind, pod):
        """Writes or updates a pod's volumes. As with the kubelet, each file is a link through ..data, which changes at once."""
        spec = template(find(self.objects, kind))["spec"]
        volumes = {volume["name"]: volume for volume in spec["volumes"]}
        for mount in spec["containers"][0]["volumeMounts"]:
            folder = self.folder / pod / mount["mountPath"][1:]
            folder.mkdir(parents=True, exist_ok=True)
            if not (files := self.files(volumes.get(mount["name"], {}))):
                continue
            version = Path(tempfile.mkdtemp(prefix="..", dir=folder))
            for name, text in files.items():
                # The pods share a network, so each listens only on its host's address.
                (version / name).write_text(self.relocate(text, pod).replace(' "listen": "0.0.0.0",', ""))
                (version / name).chmod(0o400)
                with suppress(FileExistsError):
                    (folder / name).symlink_to(f"..data/{name}")
            (folder / "..new").symlink_to(version.name)
            (folder / "..new").replace(folder / "..data")

    def connect(self):
        """Makes a network with only loopback, where the hosts of seven pods resolve, and the Service leads to the first."""
        first, service = self.cluster["nodes"][0]["host"], self.cluster["http_hosts"][2]
        lines = [f"127.0.0.{pod + 11} {first.replace('-0.', f'-{pod}.', 1)}" for pod in range(7)]
        (self.folder / "hosts").write_text("\n".join(["127.0.0.1 localhost", *lines, f"127.0.0.11 {service}", ""]))
        script = 'ip link set lo up && mount --bind "$0" /etc/hosts && mount -t tmpfs tmpfs /dev/shm && echo ready && exec cat'
        self.network = self.enter_context(subprocess.Popen(
            ["unshare", "--map-root-user", "--net", "--mount", "sh", "-c", script, self.folder / "hosts"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert self.network.stdout.readline() == b"ready\n"

    def spawn(self, hostname, command, variables, **options):
        process = self.enter_context(subprocess.Popen(
            ["nsenter", f"--target={self.network.pid}", "--user", "--net", "--mount", "--preserve-credentials",
             "unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', hostname, *command],
            env={"PATH": f"{self.folder}:{os.environ['PATH']}", "JOBBOARD_TIMEOUT": "120s", **variables},
            start_new_session=True, text=True, stdin=subprocess.DEVNULL, **options))
        self.callback(lambda: process.poll() is None and os.killpg(process.pid, signal.SIGKILL))
        return process

    def start(self, kind, pod, command=None, **options):
        """Starts a pod's container, or another command in it, with the image's variables and then its own."""
        self.mount(kind, pod)
        container = template(find(self.objects, kind))["spec"]["containers"][0]
        variables = {"JOBBOARD_CONFIG": "/etc/jobboard/cluster.json", "JOBBOARD_NODE": "auto"}
        variables |= {"JOBBOARD_DATA": "/var/lib/jobboard"} | {each["name"]: each.get("value", pod) for each in container["env"]}
        variables["POD_NAMESPACE"] = self.names[1]
        if container["image"] in self.images:
            variables["PATH"] = f"{self.images[container['image']]}:{os.environ['PATH']}"
        words = command or container["command"] + container.get("args", [])
        command = [self.relocate(word.replace("$$", "$"), pod) for word in words]
        return self.spawn(pod, command, {name: self.relocate(value, pod) for name, value in variables.items()}, **options)

    def ask(self, *arguments):
        """Runs the program as an operator. Returns its output, or None if it fails."""
        ca = next(self.folder.glob("secret-*-tls/ca.crt"), self.folder / "pki/ca.pem")
        variables = {"JOBBOARD_NODES": f"{self.cluster['http_hosts'][2]}:7201", "JOBBOARD_TLS_CA": str(ca),
                     "JOBBOARD_TOKEN_FILE": str(self.folder / "ops.token")}
        process = self.spawn("operator", ["jobboard", *arguments], variables, stdout=subprocess.PIPE)
        text = process.communicate()[0]
        return text if process.returncode == 0 else None
