"""The Dockerfile, the compose file and the manifests are valid, and agree with their cluster files."""

import json
import re
import subprocess
import sys
import tempfile
import unittest
from itertools import repeat
from pathlib import Path

import kubernetes_validate
import yaml
from chart import ROOT, find, nodes_of, type_commands, without_app_protocols

DOCKERFILE = (ROOT / "Dockerfile").read_text()
COMPOSE = ROOT / "Deploy/docker/compose.yaml"
MANIFESTS = list(yaml.safe_load_all((ROOT / "Deploy/kubernetes/jobboard.yaml").read_text()))


def manifest(kind, name="jobboard"):
    return find(MANIFESTS, kind, name)


def create_secret(folder):
    """Types the commands that install the manifest, and returns the folder with the files of their Secret."""
    section = re.search(r"^## Installing with kubectl\n(.*?)^##+ ", (ROOT / "Docs/Kubernetes.md").read_text(), re.M | re.S)[1]
    commands = "".join(re.findall(r"^```sh\n(.*?)^```", section, re.M | re.S))
    type_commands(commands, folder, MANIFESTS)
    return folder / "secret"


class DockerTests(unittest.TestCase):
    def test_image_runs_one_node_on_its_exposed_ports(self):
        source = re.search(r"^COPY (\S+) /etc/jobboard/cluster.json$", DOCKERFILE, re.M)[1]
        (node,) = json.loads((ROOT / source).read_text())["nodes"]
        self.assertEqual(node["listen"], "0.0.0.0")
        self.assertIn(f"EXPOSE {node['peer_port']} {node['peer_port']}/udp {node['client_port']} {node['http_port']}", DOCKERFILE)

    def test_the_files_for_older_volumes_differ_only_in_security(self):
        def rest(name):
            cluster = json.loads((COMPOSE.parent / f"{name}.json").read_text())
            return {key: cluster[key] for key in cluster.keys() - {"tls", "access_file", "secret_file", "insecure"}}

        for name in ("single-node", "cluster"):
            self.assertEqual(rest(name), rest(f"{name}-insecure"))

    def test_compose_file_has_its_schema(self):
        subprocess.run([sys.executable, "-m", "check_jsonschema", "-q", "--builtin-schema", "compose-spec", COMPOSE], check=True)

    def test_each_service_runs_its_own_node(self):
        cluster = json.loads((COMPOSE.parent / "cluster-insecure.json").read_text())
        services = yaml.safe_load(COMPOSE.read_text())["services"]
        del services["secret"]
        self.assertEqual(len(services), len(cluster["nodes"]))
        nodes = nodes_of(repeat(cluster), [service["hostname"] for service in services.values()])
        for (name, service), node in zip(services.items(), nodes, strict=True):
            self.assertEqual(node["host"], name)
            self.assertEqual([int(port.split(":")[2]) for port in service["ports"]], [node["client_port"], node["http_port"]])
            self.assertIn(f"secret:{Path(cluster['secret_file']).parent}:ro", service["volumes"])
            self.assertIn(f"{name}:/var/lib/jobboard", service["volumes"])


class KubernetesTests(unittest.TestCase):
    cluster = json.loads(manifest("ConfigMap")["data"]["cluster.json"])
    nodes = manifest("StatefulSet")["spec"]
    pod = nodes["template"]["spec"]

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.mounts = {mount["name"]: mount["mountPath"] for mount in cls.pod["containers"][0]["volumeMounts"]}
        cls.secret = create_secret(Path(folder.name))

    def test_manifests_have_their_schemas(self):
        for each in MANIFESTS:
            kubernetes_validate.validate(each, kubernetes_validate.utils.latest_version(), strict=True)

    def test_manifests_are_what_the_chart_renders(self):
        with tempfile.NamedTemporaryFile("r") as file:
            subprocess.run([ROOT / "Scripts/render-manifest", file.name], check=True)
            self.assertEqual((ROOT / "Deploy/kubernetes/jobboard.yaml").read_text(), file.read(), "run Scripts/render-manifest")

    def test_manifests_can_be_applied_over_the_released_ones(self):
        released = list(yaml.safe_load_all(Path(__file__).with_name("manifest-0.3.0.yaml").read_text()))
        changeable = {"replicas", "ordinals", "template", "updateStrategy", "minReadySeconds", "revisionHistoryLimit",
                      "persistentVolumeClaimRetentionPolicy"}
        for old in released:
            new = manifest(old["kind"], old["metadata"]["name"])
            self.assertEqual(new["metadata"]["namespace"], old["metadata"]["namespace"])
            if old["kind"] == "ConfigMap":
                self.assertEqual(self.cluster, json.loads(old["data"]["cluster.json"]))
            elif old["kind"] == "StatefulSet":
                for key in {*old["spec"], *new["spec"]} - changeable:
                    self.assertEqual(new["spec"].get(key), old["spec"].get(key), key)
                before = old["spec"]["template"]
                self.assertEqual(new["spec"]["template"]["metadata"]["labels"], before["metadata"]["labels"])
                for volume in before["spec"]["volumes"]:
                    self.assertIn(volume, self.pod["volumes"])
                for key in ("env", "volumeMounts"):
                    for entry in before["spec"]["containers"][0][key]:
                        self.assertIn(entry, self.pod["containers"][0][key])
            else:
                self.assertEqual(without_app_protocols(new)["spec"], old["spec"])

    def test_the_runbook_for_a_restore_patches_fields_that_exist(self):
        patch = re.search(r"patch statefulset \$name --type json -p '(.*?)'", (ROOT / "Docs/Kubernetes.md").read_text(), re.S)
        self.assertEqual(len(self.pod["containers"]), 1)
        for change in json.loads(patch[1]):
            *parents, last = change["path"].split("/")[1:]
            value = manifest("StatefulSet")
            for key in parents:
                value = value[int(key) if key.isdigit() else key]
            self.assertIn(last, value)

    def test_the_proof_types_every_runbook(self):
        proof = "".join(file.read_text() for file in (ROOT / "Tests/ContainerLab").glob("*.py"))
        sections = re.split(r"^#+ ", (ROOT / "Docs/Kubernetes.md").read_text(), flags=re.M)
        runbooks = {section.partition("\n")[0] for section in sections if "```sh" in section}
        self.assertEqual(set(re.findall(r'runbook\("(.*?)"\)', proof)), runbooks)

    def test_each_pod_runs_its_own_node(self):
        service = manifest("Service", self.nodes["serviceName"])
        self.assertEqual(self.nodes["replicas"], len(self.cluster["nodes"]))
        mounted = json.loads(json.dumps(self.cluster).replace(self.mounts["secret"], str(self.secret)))
        pods = [f"jobboard-{ordinal}" for ordinal in range(self.nodes["replicas"])]
        for ordinal, node in enumerate(nodes_of(repeat(mounted), pods)):
            self.assertEqual(node["host"], "jobboard-{}.{name}.{namespace}.svc".format(ordinal, **service["metadata"]))
            ports = [node[key] for key in ("peer_port", "peer_port", "client_port", "http_port")]
            self.assertEqual([port["port"] for port in service["spec"]["ports"]], ports)
            self.assertEqual([port["containerPort"] for port in self.pod["containers"][0]["ports"]], ports)

    def test_a_pod_can_read_its_files(self):
        container = self.pod["containers"][0]
        mounts = {name: Path(path) for name, path in self.mounts.items()}
        variables = {variable["name"]: variable.get("value") for variable in container["env"]}
        self.assertEqual(Path(variables["JOBBOARD_CONFIG"]), mounts["config"] / "cluster.json")
        self.assertEqual(Path(variables["JOBBOARD_DATA"]).parent, mounts["data"])
        self.assertEqual(self.pod["volumes"][1]["secret"]["defaultMode"], 0o440)
        self.assertIn("USER {runAsUser}:{fsGroup}".format(**self.pod["securityContext"]), DOCKERFILE)

    def test_updates_and_evictions_wait_until_cached_addresses_have_expired(self):
        dns_cache_seconds = 30
        self.assertGreater(self.nodes["minReadySeconds"], dns_cache_seconds)
        self.assertGreater(self.pod["containers"][0]["readinessProbe"]["initialDelaySeconds"], dns_cache_seconds)

    def test_the_cluster_is_secure(self):
        # Without this key, a node that listens on all addresses requires TLS and an access file.
        self.assertNotIn("insecure", self.cluster)

    def test_deleting_the_manifests_leaves_the_volumes(self):
        self.assertFalse({"Namespace", "PersistentVolumeClaim"} & {each["kind"] for each in MANIFESTS})
        self.assertNotIn("persistentVolumeClaimRetentionPolicy", self.nodes)

    def test_the_secret_has_the_files_of_the_cluster_file_and_no_others(self):
        paths = [*self.cluster["tls"].values(), self.cluster["access_file"]]
        named = {path.format(node=node["id"]) for path in paths for node in self.cluster["nodes"]}
        self.assertEqual({f"{self.mounts['secret']}/{file.name}" for file in self.secret.iterdir()}, named)

    def test_certificates_name_the_pods_and_services(self):
        services = [each["metadata"] for each in MANIFESTS if each["kind"] == "Service" and "clusterIP" not in each["spec"]]
        forms = ("{name}", "{name}.{namespace}", "{name}.{namespace}.svc", "{name}.{namespace}.svc.cluster.local")
        shared = {"localhost", *(form.format(**service) for form in forms for service in services)}
        for node in self.cluster["nodes"]:
            text = subprocess.check_output(
                ["openssl", "x509", "-noout", "-ext", "subjectAltName", "-in", self.secret / f"node-{node['id']}.pem"], text=True)
            self.assertEqual(set(re.findall(r"DNS:([^,\s]+)", text)), {node["host"], *shared})
