id: rolling-upgrade
group: P
question:
  zh: "滚动升级安全吗？"
  en: "Is a rolling upgrade safe?"
answer:
  zh: |
    只有新版本能读旧数据、并且两个版本对每条日志的处理相同时，滚动升级才安全。无论哪个版本担任 leader，这一点都必须成立。
    能否回退是另一个承诺：新版本一旦写入了新格式，旧版本通常就无法启动。
  en: |
    A rolling upgrade is safe only if the new version reads the old data, and both versions apply each entry alike, whichever of them leads.
    The way back is a separate promise: once the new version has written a new format, the old one usually cannot start.
see: [rolling-upgrade-mixed-rules, rolling-restart, prevote-mixed-upgrade]
