/**
 * Likely mistakes in the `AWS_*` variables, without their values. A server can only say that a key or a signature is wrong. They explain
 * a failure and cause none, because each can be intended.
 */
export function settingMistakes(env: NodeJS.ProcessEnv): string[] {
  const mistakes: string[] = [];
  for (const [name, value = ""] of Object.entries(env).sort()) {
    if (!name.startsWith("AWS_")) continue;
    // `docker run --env-file` and `kubectl create secret --from-env-file` keep both.
    if (/^["']/.test(value)) mistakes.push(`the value of ${name} includes quotes`);
    else if (value !== value.trim()) mistakes.push(`the value of ${name} begins or ends with whitespace`);
  }
  if (env.AWS_PROFILE && env.AWS_ACCESS_KEY_ID)
    mistakes.push("AWS_PROFILE is set, so AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are ignored");
  for (const [name, needed] of [
    ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"],
    ["AWS_SECRET_ACCESS_KEY", "AWS_ACCESS_KEY_ID"],
    ["AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ROLE_ARN"],
    ["AWS_ROLE_ARN", "AWS_WEB_IDENTITY_TOKEN_FILE"],
  ] as const)
    if (env[name] && !env[needed]) mistakes.push(`${name} is set without ${needed}`);
  if (env.AWS_ACCESS_KEY_ID?.startsWith("ASIA") && !env.AWS_SESSION_TOKEN)
    mistakes.push("AWS_ACCESS_KEY_ID is a temporary key, which needs AWS_SESSION_TOKEN");
  return mistakes;
}
