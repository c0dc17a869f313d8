"""Builds the images with Docker, from the project's Dockerfile and a ready tarball."""

from machines import LAB, PROJECT, Machine, until

PAUSE = "localhost/pause:1"
ARCHIVE = LAB / "images.tar"
FAULTY = "FROM jobboard:local\nCOPY faulty_disk.so /\nENV LD_PRELOAD=/faulty_disk.so\n"


def build():
    """Returns the machine with Docker. It and ARCHIVE have jobboard:local, jobboard:faulty, and 0.6.0 if the lab has it."""
    machine = Machine(20, "docker").boot()
    machine.spawn("dockerd")
    until(lambda: machine.run("docker info", check=False), "Docker")
    machine.run(f"""
        docker import --change 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin' /images/base.tar debian:bookworm-slim
        docker tag debian:bookworm-slim swift:6.3-bookworm
        docker import --change 'ENTRYPOINT ["/pause"]' /images/pause.tar {PAUSE}""")
    for folder, tag in (("project", "local"), ("released", "0.6.0")):
        if (LAB / folder).exists():
            (LAB / folder / "Scripts/package").write_text("#!/bin/sh\nmkdir dist && cp program.tar.gz dist\n")
            machine.run(f"docker build -t jobboard:{tag} {LAB / folder}")
    machine.run(f"docker build -t jobboard:faulty -f - {PROJECT}", text=FAULTY)
    machine.run(f"docker save -o {ARCHIVE} jobboard {PAUSE}")
    return machine
