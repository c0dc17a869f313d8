# The manual as a site. Scripts/site builds it, and Site/hooks.py adapts the Markdown, which is written for GitHub.
site_name: jobboard
site_description: A replicated job queue
site_url: !ENV SITE_URL
docs_dir: Docs
site_dir: .build-site/html
hooks: [Site/hooks.py]
watch: [Site]

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

# A path may leave Docs, and may be a pattern if it has no title.
nav:
  - Start:
      - Home: README.md
      - At a glance: ../README.md
      - Concepts.md
      - GettingStarted.md
      - Migrating.md
      - Comparison.md
  - Jobs:
      - Jobs.md
      - Flow.md
      - Workflows.md
      - Conversations.md
      - WorkflowRecipes.md
      - Recipes.md
      - Guarantees.md
      - Console.md
  - Python:
      - Tasks: Python.md
      - Workers: PythonWorkers.md
      - Django.md
      - Celery.md
      - TaskFlow.md
      - Other frameworks: PythonFrameworks.md
      - Example: ../Examples/Shop/README.md
      - Agent example: ../Examples/Agent/README.md
  - Other languages:
      - TypeScript.md
      - TypeScript example: ../Examples/TypeScript/README.md
      - Go.md
      - Swift.md
      - CommandLine.md
      - HTTP: HTTP.md
  - Operating:
      - Install.md
      - Kubernetes: Kubernetes.md
      - Operating.md
      - Members.md
      - Backups.md
      - Security.md
      - Threat model: ../SECURITY.md
      - Upgrading.md
  - Reference:
      - Limits.md
      - Configuration.md
      - Values.md
      - JobRules.md
      - Libraries.md
      - Commands:
          - Overview: CommandReference.md
          - Jobs: Commands/Jobs.md
          - Workers: Commands/Workers.md
          - Workflows: Commands/Workflows.md
          - Maintenance: Commands/Maintenance.md
          - Boards: Commands/Boards.md
          - Nodes: Commands/Nodes.md
          - Backups: Commands/Backups.md
          - Security: Commands/Security.md
          - Tools: Commands/Tools.md
      - HTTPReference.md
      - PythonReference.md
      - TypeScriptReference.md
      - GoReference.md
      - LogLines.md
      - Budgets.md
      - Glossary.md
      - Compatibility.md
      - ../CHANGELOG.md
  - Internals:
      - ../ARCHITECTURE.md
      - Design: [Design/*.md]
      - Formats: [Formats/*.md]
      - Benchmarks: [../Benchmarks/*.md]
      - Testing: [Testing.md, ../Scripts/README.md, ../Tests/README.md, ../Tests/*/README.md]
      - ../CONTRIBUTING.md

extra:
  # Not `repo_url`, with which the theme would make requests to GitHub.
  repository_url: !ENV [REPOSITORY_URL, ""]
  images: [../Benchmarks/*.svg]
  # A page's search scores are multiplied by its own weight, or else by its innermost section's, or else by 1.
  search_weights:
    Python: 0.85
    Other languages: 0.8
    Reference: 0.6
    Commands: 0.4
    Internals: 0.3
    Docs/Limits.md: 1
    Docs/Configuration.md: 1
    Docs/CommandLine.md: 1
    Docs/Console.md: 0.7
    Docs/Kubernetes.md: 0.8
    Docs/HTTPReference.md: 0.35
    Docs/PythonReference.md: 0.4
    Docs/TypeScriptReference.md: 0.35
    Docs/GoReference.md: 0.35
    Docs/README.md: 0.3
    README.md: 0.6
    CHANGELOG.md: 0.2

theme:
  name: material
  font: false
  icon:
    logo: material/view-column
  features:
    - content.code.copy
    - content.tabs.link
    - navigation.footer
    - navigation.tabs
    - toc.follow
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to light mode}
extra_css: [assets/style.css]

plugins:
  - search:
      # Site/search.js splits words at hyphens and underscores, in place of the trimmer.
      separator: '(?:&#?\w+;|[^\w-])+'
      pipeline: [trimmer, stemmer]
      fields:
        title: {boost: 3}

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.tabbed:
      alternate_style: true
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
